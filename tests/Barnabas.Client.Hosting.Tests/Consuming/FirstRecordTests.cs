using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>What becomes of the records that are sent right after a host's start.</summary>
public sealed class FirstRecordTests
{
    [Fact]
    public async Task A_new_group_gets_what_is_sent_while_it_forms()
    {
        await using var kafka = await KafkaCluster.StartAsync(("group.initial.rebalance.delay.ms", "1000"));
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", "before"));
        List<string> handled = [];

        await using var service = await new Instance(kafka, "billing") { Reset = null }.StartAsync(Instance.Reading("orders"), (record, _) =>
        {
            handled.Add(record.Value);
            return Task.CompletedTask;
        });
        await producer.SendAsync(new("orders", "key", "after"));

        await kafka.IdleAsync(Cluster.Bound);
        Assert.Equal(["after"], handled);
    }

    [Fact]
    public async Task A_new_group_gets_what_is_sent_right_after_it_has_found_no_recent_record()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        TaskCompletionSource searched = new(TaskCreationOptions.RunContinuationsAsynchronously), sent = new();
        kafka.Replies.On<ListOffsetsRequest>(request => request.Topics[0].Partitions[0].Timestamp >= 0
            ? FakeReply.Change<ListOffsetsResponse>(_ => searched.TrySetResult())
            : FakeReply.When(searched.Task.IsCompleted ? sent.Task : Task.CompletedTask));
        var ledger = new Ledger();
        await using var service = new Instance(kafka, "billing") { Reset = null };
        await service.StartAsync(Instance.Reading("orders"), (record, _) => ledger.Add(service, record));

        await searched.Task.WaitAsync(Cluster.Bound);
        await kafka.FillAsync("orders", 1);
        sent.SetResult();

        await ledger.HasAsync(1);
        Assert.Equal([0], ledger.Numbers);
    }

    [Fact]
    public async Task A_producer_waits_for_a_declared_topic_and_still_creates_others()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services
            .AddKafkaTopics([new NewTopic("orders", Partitions: 6)], options => options with { BootstrapServers = kafka.BootstrapServers })
            .AddKafkaProducer<string, string>(options => options with { BootstrapServers = kafka.BootstrapServers });
        using IHost host = builder.Build();

        // A starting host has its services before they run.
        Assert.NotEmpty(host.Services.GetServices<IHostedService>());
        var producer = host.Services.GetRequiredService<IKafkaProducer<string, string>>();
        var declared = producer.SendAsync(new("orders", "key", "first"));
        await producer.SendAsync(new("other", "key", "second"));
        await host.StartAsync();
        await declared;

        Assert.Equal(6, (await kafka.Admin.DescribeTopicsAsync(["orders"]))["orders"].Value.Partitions.Length);
        await host.StopAsync();
    }
}
