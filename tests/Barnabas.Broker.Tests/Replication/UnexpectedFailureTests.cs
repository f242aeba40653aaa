using Barnabas.Broker.Replication;
using Barnabas.Broker.Tests.Background;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Transactions;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management;
using Barnabas.Testing.Disks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>The loops of a broker go on after an exception that nobody has foreseen.</summary>
public sealed class UnexpectedFailureTests
{
    [Fact]
    public async Task Fetcher_goes_on_with_the_other_partitions_and_tries_again()
    {
        await using var site = await QuorumSite.StartAsync();
        var leader = await site.StartBrokerAsync(1, settings: "replica.lag.time.max.ms=600000");
        var follower = await site.StartBrokerAsync(2);
        await QuorumSite.CreateTopicAsync(leader, "broken", 1, 2);
        await QuorumSite.CreateTopicAsync(leader, "sound", 1, 2);
        await QuorumSite.UntilAsync(() => follower.Partitions.FindReplica("broken", 0, out _) == ErrorCode.None);
        follower.Partitions.FindReplica("broken", 0, out var broken);
        var thrown = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        broken!.HighWatermarkMoved += () =>
        {
            thrown.TrySetResult();
            throw new InvalidOperationException("a bug");
        };

        await QuorumSite.UntilWrittenAsync(leader, "broken");
        await thrown.Task.WaitAsync(TimeSpan.FromMinutes(1));

        await QuorumSite.UntilWrittenAsync(leader, "sound");
        await QuorumSite.UntilWrittenAsync(leader, "broken");
    }

    [Fact]
    public async Task Isr_is_proposed_again()
    {
        var controller = new InMemoryController();
        var topic = controller.Create("orders");
        using var logs = LogManager.Open(new() { LogDirectories = ["/data"], Context = new(TimeProvider.System, new Random(1)) { Disk = new MemoryDisk(TimeProvider.System) } });
        var partition = SoleReplica.Of(logs.GetOrCreate(new("orders", 0), topic.Id, LogConfig.Default), topic.Id);
        int attempts = 0;
        await using var tasks = TestTasks.On(TimeProvider.System);
        var proposals = new IsrProposals(
            InMemoryController.NodeId,
            () => attempts++ == 0 ? throw new InvalidOperationException("a bug") : 0,
            controller,
            tasks,
            NullLogger.Instance);

        proposals.Add(partition, new(0, 0, [(InMemoryController.NodeId, -1)]));

        await QuorumSite.UntilAsync(() => controller.Calls == 1);
        Assert.Equal(2, attempts);
    }

    [Fact]
    public async Task Producer_ids_are_asked_for_again()
    {
        var controller = new InMemoryController();
        int attempts = 0;
        var ids = new ProducerIdAllocator(
            controller,
            InMemoryController.Identity.NodeId,
            () => attempts++ == 0 ? throw new InvalidOperationException("a bug") : controller.Image.Cluster.Broker(InMemoryController.Identity.NodeId)!.Epoch,
            Threading.Threads.System,
            NullLogger.Instance);

        Assert.Equal((ErrorCode.CoordinatorLoadInProgress, -1), await ids.NextAsync());
        Assert.Equal((ErrorCode.None, 0), await ids.NextAsync());
    }
}
