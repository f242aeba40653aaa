using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management;
using Barnabas.Testing.Disks;
using Barnabas.Threading;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Replication;

public sealed class FollowerRemindersTests
{
    private const int Silent = 2;

    private static readonly PartitionRegistration Replicated = new()
    {
        Replicas = [1, Silent],
        Directories = [Guid.Empty, Guid.Empty],
        Isr = [1, Silent],
        Leader = 1,
        LeaderEpoch = 0,
        PartitionEpoch = 0,
    };

    [Fact]
    public void Follower_gets_one_reminder_for_all_partitions_until_it_has_fetched_the_last()
    {
        var time = new FakeTimeProvider();
        List<int> hurried = [];
        using var reminders = new FollowerReminders(hurried.Add, time);
        using var logs = LogManager.Open(new() { LogDirectories = ["/data"], Context = new(time, new Random(1)) { Disk = new MemoryDisk(time) } });
        var context = StandaloneReplication.Of(1, time, Threads.System) with { Remind = reminders.Add };
        var topicId = Guid.NewGuid();
        Partition[] partitions =
            [.. Enumerable.Range(0, 100).Select(index => new Partition(new("orders", index), topicId, logs.GetOrCreate(new("orders", index), topicId, LogConfig.Default), 0, context))];
        foreach (var partition in partitions)
        {
            partition.Lead(Replicated);
            Assert.False(partition.WhenCommittedAsync(new() { LastOffset = 0 }, TimeSpan.FromMinutes(1)).AsTask().IsCompleted);
        }

        Assert.Equal([Silent], hurried);
        Array.ForEach(partitions[..^1], Fetch);
        time.Advance(TimeSpan.FromMilliseconds(10));
        Assert.Equal([Silent, Silent], hurried);

        Fetch(partitions[^1]);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal([Silent, Silent], hurried);

        static void Fetch(Partition partition) => Assert.True(partition.OnFollowerFetch(new(Silent, Follower.Unknown, 0, 0), 0));
    }

    [Fact]
    public void Follower_is_reminded_of_records_whose_commit_nobody_waits_for()
    {
        var time = new FakeTimeProvider();
        List<int> hurried = [];
        using var reminders = new FollowerReminders(hurried.Add, time);
        using var logs = LogManager.Open(new() { LogDirectories = ["/data"], Context = new(time, new Random(1)) { Disk = new MemoryDisk(time) } });
        var context = StandaloneReplication.Of(1, time, Threads.System) with { Remind = reminders.Add };
        PartitionLog log = logs.GetOrCreate(new("orders", 0), Guid.AllBitsSet, LogConfig.Default);
        var partition = new Partition(log.TopicPartition, log.TopicId, log, 0, context);
        partition.Lead(Replicated);
        using var batch = new RecordBatchBuilder(new RecordBatchOptions());
        batch.Append(time.GetUtcNow().ToUnixTimeMilliseconds(), null, new byte[1]);
        Assert.Empty(hurried);

        Assert.Equal(ErrorCode.None, partition.AppendAsCoordinator(batch.ToArray(), leaderEpoch: 0).ErrorCode);

        Assert.Equal([Silent], hurried);
    }
}
