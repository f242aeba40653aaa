using Barnabas.Client.Administration;
using Barnabas.Client.Redriving;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>A hosted service together with the code behind <c>barnabas redrive</c> and the console's button.</summary>
public sealed class RedriveTests(Cluster cluster)
{
    [Fact]
    public async Task The_dead_letters_of_a_service_are_put_back_and_handled_once()
    {
        KafkaCluster kafka = cluster.Kafka;
        string topic = await cluster.NewTopicAsync(), group = cluster.NewName("group");
        await kafka.FillAsync(topic, 6, keys: 2);
        Ledger ledger = new();
        TaskCompletionSource repaired = new();
        await using var service = new Instance(kafka, group);
        await service.StartAsync(
            Instance.Reading(topic) with { DeadLetters = true },
            (record, _) => record.Key == "1" && !repaired.Task.IsCompleted ? throw new IOException("down") : ledger.Add(service, record));
        await kafka.CommittedIsAsync(group, topic, 6);
        repaired.SetResult();

        Redrive redrive = new(kafka.Admin, new AdminOptions { BootstrapServers = kafka.BootstrapServers }, $"{topic}.{group}.dead-letter");
        RedrivePlan plan = await redrive.PlanAsync(CancellationToken.None);
        Assert.Equal((3, 0), (plan.Records, plan.Strays));
        await redrive.RunAsync(plan.Ends, plan.DefaultTarget!, CancellationToken.None);

        // Three copies and the marker of their transaction.
        await kafka.CommittedIsAsync(group, plan.DefaultTarget!, 4);
        Assert.Equal([0, 2, 4, 1, 3, 5], ledger.Numbers);
        Assert.All(ledger.Of(service), record => Assert.Equal((topic, 0, record.Number()), (record.Topic, record.Partition, record.Offset)));
    }

    [Fact]
    public async Task Dead_letters_are_written_and_put_back_without_pushing_metrics_if_that_is_turned_off()
    {
        await using var kafka = await KafkaCluster.StartAsync(("barnabas.http.listener", "auto"));
        int asked = 0;
        kafka.Replies.On<GetTelemetrySubscriptionsRequest>(_ =>
        {
            Interlocked.Increment(ref asked);
            return new GetTelemetrySubscriptionsResponse();
        });
        await kafka.CreateTopicAsync("orders");
        await using (var producer = kafka.CreateProducer<string, string>())
        {
            await producer.SendAsync(new("orders", "key", "0"));
            await Poll.UntilAsync("an ordinary producer asks for its subscription", Cluster.Bound, () => Volatile.Read(ref asked) == 1);
        }

        await using Instance service = new(kafka, "billing") { Consumer = static options => options with { EnableMetricsPush = false } };
        await service.StartAsync(Instance.Reading("orders") with { DeadLetters = true }, static (_, _) => throw new IOException("down"));
        await kafka.CommittedIsAsync("billing", "orders", 1);
        Redrive redrive = new(kafka.Admin, new AdminOptions { BootstrapServers = kafka.BootstrapServers }, "orders.billing.dead-letter");
        RedrivePlan plan = await redrive.PlanAsync(CancellationToken.None);
        await redrive.RunAsync(plan.Ends, plan.DefaultTarget!, CancellationToken.None);
        Assert.Equal(1, Volatile.Read(ref asked));
    }
}
