using Barnabas.Client.Administration;
using Barnabas.Client.Producing;
using Barnabas.Client.Redriving;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>A hosted service together with the code behind <c>barnabas redrive</c> and the console's button.</summary>
[Collection<Alone>]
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

    /// <summary>Runs alone: while another test listens to spans, each producer adds a trace header, and the record no longer fits.</summary>
    [Theory]
    [InlineData(CompressionCodec.None, 1_499_900)]
    [InlineData(CompressionCodec.Lz4, 2_000_000)]
    public async Task A_record_that_just_fits_its_topic_becomes_a_dead_letter_and_is_put_back(CompressionCodec codec, int size)
    {
        KafkaCluster kafka = cluster.Kafka;
        string topic = cluster.NewName("large"), group = cluster.NewName("group");
        await kafka.CreateTopicAsync(topic, 1, ("max.message.bytes", "1500000"));
        byte[] value = new byte[size];
        if (codec == CompressionCodec.None)
        {
            new Random(1).NextBytes(value);
        }

        await using var producer = kafka.CreateProducer<string, byte[]>(new ProducerOptions { MaxRequestSize = 2 * size, CompressionType = codec });
        await producer.SendAsync(new(topic, "key", value));
        int attempts = 0;
        TaskCompletionSource<byte[]> handled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var service = new Instance(kafka, group);
        await service.StartAsync<byte[]>(
            Instance.Reading(topic) with { DeadLetters = true },
            all => all.Handle((record, _, _) => attempts++ == 0 ? throw new IOException("down") : Task.FromResult(handled.TrySetResult(record.Value))));
        await kafka.CommittedIsAsync(group, topic, 1);

        Redrive redrive = new(kafka.Admin, new AdminOptions { BootstrapServers = kafka.BootstrapServers }, $"{topic}.{group}.dead-letter");
        RedrivePlan plan = await redrive.PlanAsync(CancellationToken.None);
        await redrive.RunAsync(plan.Ends, plan.DefaultTarget!, CancellationToken.None);
        Assert.Equal(value, await handled.Task.WaitAsync(Cluster.Bound));
    }
}
