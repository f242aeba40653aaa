using Barnabas.Client;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Records;
using Barnabas.Testing;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.Simulation.Services;

/// <summary>Takes the services through the steps in a random order. After each, all records must be accounted for.</summary>
internal sealed class Scenario(World world)
{
    private readonly int _instances = world.Random.Next(2, 4);

    /// <summary>Whether audit-0 falls below <c>min.insync.replicas</c> without broker 3, instead of losing its only replica.</summary>
    private readonly bool _keepsLeader = world.Random.Next(2) == 0;
    private int _partitions = world.Random.Next(2, 5);

    private KafkaCluster Kafka => world.Kafka;

    public async Task RunAsync(Step[] steps)
    {
        await StartAsync();
        await RunAsync("Create", CreateAsync);
        foreach (Step step in steps.OrderBy(_ => world.Random.Next()).ToArray())
        {
            await RunAsync($"{step}", step switch
            {
                Step.Grow => GrowAsync,
                Step.Expire => ExpireAsync,
                Step.Recreate => RecreateAsync,
                Step.Refuse => RefuseAsync,
                Step.Offline => OfflineAsync,
                Step.Fail => FailAsync,
                Step.Hang => HangAsync,
                Step.Interrupt => InterruptAsync,
                Step.Outage => OutageAsync,
                Step.Crash => CrashAsync,
                Step.Hold => HoldAsync,
                Step.Wait => WaitAsync,
                Step.Drop => () => world.SendAsync("mails", 1, Behaviour.Crashes),
                _ => ShareAsync,
            });
        }
    }

    private async Task RunAsync(string name, Func<Task> step)
    {
        world.Phase = name;
        world.Trace($"STEP {name}");
        await TrafficAsync();
        await step();
        await TrafficAsync();
        if (world.Random.Next(5) == 0)
        {
            await world.Instances[world.Random.Next(_instances)].KillAsync();
        }

        await world.AccountedForAsync();
        await world.HealthyAsync();
    }

    private int Some() => world.Random.Next(5, 25);

    private async Task StartAsync()
    {
        await world.StartAsync();
        await Kafka.CreateTopicAsync("orders", _partitions, ("max.message.bytes", "20000"));
        await Kafka.CreateTopicAsync("customers", 1, ("cleanup.policy", "compact"));
        await Kafka.CreateTopicAsync("jobs");
        var audit = new NewTopic("audit") { Assignments = _keepsLeader ? [[1, 3], [1, 2]] : [[3], [1]] };
        (await Kafka.Admin.CreateTopicsAsync([audit])).EnsureSuccess();
        await Kafka.ConfigureGroupAsync("mailers", ("share.delivery.count.limit", "2"), ("share.auto.offset.reset", "latest"));
        foreach (string group in new[] { "workers", "mailers" })
        {
            await Kafka.ConfigureGroupAsync(group, ("share.release.backoff.ms", "100"), ("share.release.backoff.max.ms", "1000"));
        }

        // These jobs are older than their queue's group.
        await world.SendAsync("jobs", Some());
        await world.StartInstancesAsync(_instances);
        foreach (string group in Ledger.GroupsOf("orders"))
        {
            // Only a service's own commits have notes. The coordinator records the starts of empty partitions before those.
            await world.UntilAsync(async () =>
                (await Kafka.Admin.ListConsumerGroupOffsetsAsync(group))
                    .Count(static offset => offset.Key.Topic == "orders" && offset.Value.Value?.Metadata.Length > 0) == _partitions
                    ? null
                    : $"{group} has not begun to read");
        }

        // This queue's topic is younger than its members, so its first jobs count although the group starts at the end.
        await world.UntilAsync(async () =>
            (await Kafka.Admin.DescribeShareGroupsAsync(["mailers"]))["mailers"] is { IsSuccess: true } mailers && mailers.Value.Members.Any()
                ? null
                : "mailers has no member");
        await Kafka.CreateTopicAsync("mails", 2);
        await world.SendAsync("mails", Some());
    }

    private async Task TrafficAsync()
    {
        await world.SaveAsync(world.Draft("orders", Some()));
        await world.SendAsync("orders", Some());
        await world.SendAsync("jobs", Some());
        await world.SendAsync("mails", Some());
    }

    /// <summary>Comes first, because a missing topic would hide all other causes in the health checks.</summary>
    private async Task CreateAsync()
    {
        await world.DegradedAsync("waits for the topic late");
        await Kafka.CreateTopicAsync("late", 2);
        await world.SendAsync("late", Some());
    }

    private async Task GrowAsync()
    {
        if (world.Random.Next(2) == 0)
        {
            await world.StopInstancesAsync();
        }

        _partitions++;
        Dictionary<string, NewPartitions> grown = new() { ["orders"] = new(_partitions), ["mails"] = new(3) };
        (await Kafka.Admin.CreatePartitionsAsync(grown)).EnsureSuccess();
        await world.SendAsync("mails", Some(), partition: 2);
        await world.SendAsync("orders", Some(), partition: _partitions - 1);
        await world.StartInstancesAsync(_instances);
    }

    private async Task ExpireAsync()
    {
        await world.AccountedForAsync();
        await world.StopInstancesAsync();
        foreach (var (topic, partition, isEmptied) in new[] { ("orders", 0, false), ("orders", 1, true), ("jobs", 0, false) })
        {
            Entry[] waiting = await world.SendAsync(topic, Some(), partition: partition);
            Entry[] expired = isEmptied ? waiting : waiting[..world.Random.Next(1, 4)];
            Array.ForEach(expired, static entry => entry.HasExpired = true);
            Dictionary<TopicPartition, long> starts = new() { [new TopicPartition(topic, partition)] = expired[^1].Place.Offset + 1 };
            (await Kafka.Admin.DeleteRecordsAsync(starts)).EnsureSuccess();
        }

        await world.StartInstancesAsync(_instances);
    }

    /// <summary>The services are in the middle of the old topic, and the new one is long enough to contain their offsets.</summary>
    private async Task RecreateAsync()
    {
        world.Gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Entry[] old = await world.SendAsync("late", 200, Behaviour.Hangs);
        await world.UntilAsync(() => Task.FromResult(old.Any(static entry => !entry.Attempts.IsEmpty) ? null : "no handler starts"));
        (await Kafka.Admin.DeleteTopicsAsync(["late"])).EnsureSuccess();
        Array.ForEach(old, static entry => entry.IsOutOfReach = true);
        await Kafka.CreateTopicAsync("late", 2);
        await world.SendAsync("late", 300);
        world.Gate.SetResult();
        if (world.Random.Next(3) > 0)
        {
            await world.StopInstancesAsync();
            await world.StartInstancesAsync(_instances);
        }
    }

    private async Task RefuseAsync()
    {
        ProducerRecord<string?, string>[] refused = [new("customers", null, "no key"), new("orders", "large", new string('x', 30_000))];
        await world.SaveAsync([.. world.Draft("orders", 200), .. refused]);
        await world.AccountedForAsync();
        await world.DegradedAsync("Refused records: 2.");
        await using ShopDb database = world.OpenDatabase();
        await database.Database.ExecuteSqlRawAsync("DELETE FROM kafka_outbox WHERE error_code > 0");
    }

    private async Task OfflineAsync()
    {
        await world.SaveAsync(world.Draft("audit", Some()));
        await world.AccountedForAsync();
        await Kafka.Node(3).StopAsync();
        var held = world.Draft("audit", Some(), partition: 0);
        Array.ForEach(held, record => world.Ledger[record.Value].IsOutOfReach = true);
        await world.SaveAsync([.. held, .. world.Draft("audit", Some(), partition: 1), .. world.Draft("orders", Some())]);
        await world.AccountedForAsync();
        await world.DegradedAsync("The records for audit-0 are waiting");
        if (!_keepsLeader)
        {
            await world.DegradedAsync("leader of audit");
        }

        await Kafka.Node(3).StartAgainAsync();
        Array.ForEach(held, record => world.Ledger[record.Value].IsOutOfReach = false);
    }

    private async Task FailAsync()
    {
        foreach (string topic in new[] { "orders", "jobs", "mails" })
        {
            await world.SendAsync(topic, 3, Behaviour.FailsOnce);
            await world.SendAsync(topic, 3, Behaviour.Fails);
        }
    }

    private async Task HangAsync()
    {
        world.Gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await world.SendAsync("jobs", 1, Behaviour.Hangs);

        // More records than billing has handlers, so that some wait.
        await world.SendAsync("orders", 5, Behaviour.Hangs, partition: 0);
        await world.DegradedAsync("s for the handler of orders-0@");
        world.Gate.SetResult();
    }

    /// <summary>Deployments whose shutdown timeout expires under running handlers.</summary>
    private async Task InterruptAsync()
    {
        foreach (Behaviour behaviour in new[] { Behaviour.CatchesAll, Behaviour.ReturnsEarly, Behaviour.Blocks })
        {
            await world.AccountedForAsync();
            world.Gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
            Entry[] entries = [.. await world.SendAsync("orders", 1, behaviour), .. await world.SendAsync("jobs", 1, behaviour)];
            await world.UntilAsync(() => Task.FromResult(
                entries.All(static entry => Ledger.GroupsOf(entry.Topic).All(entry.Attempts.ContainsKey)) ? null : "a handler does not start"));
            await world.StopInstancesAsync(isHurried: true);
            world.Gate.SetResult();
            await world.StartInstancesAsync(_instances);
        }
    }

    private async Task OutageAsync()
    {
        world.Gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (string topic in new[] { "orders", "jobs", "mails" })
        {
            await world.SendAsync(topic, Some(), Behaviour.NeedsDatabase);
        }

        await world.DegradedAsync("while a dependency is down");
        world.Gate.SetResult();
    }

    private async Task CrashAsync()
    {
        await world.SendAsync("orders", 1, Behaviour.CrashesOnce);
        await world.AccountedForAsync();
        await world.SendAsync("jobs", 1, Behaviour.Crashes);
    }

    /// <summary>
    /// Under a delivery limit, one job has crashed its way to its last delivery and another has failed. Their dead letters are
    /// refused through several more crashes.
    /// </summary>
    private async Task HoldAsync()
    {
        await world.AccountedForAsync();
        await AlterAsync(ConfigResource.Group("workers"), ConfigAlteration.Set("share.delivery.count.limit", "5"));

        // A new instance knows the limit at once. A second one could crash just as it gets the last delivery, which ends the job.
        await world.StopInstancesAsync();
        await world.StartInstancesAsync(1);
        await RefuseDeadLettersAsync(Behaviour.Crashes, Behaviour.Fails);
        await AlterAsync(ConfigResource.Group("workers"), ConfigAlteration.Delete("share.delivery.count.limit"));
        await world.StartInstancesAsync(_instances);
    }

    /// <summary>Without a limit, more jobs fail than there are workers, and wait in the queue for their dead letters.</summary>
    private async Task WaitAsync()
    {
        await world.AccountedForAsync();
        await RefuseDeadLettersAsync([.. Enumerable.Repeat(Behaviour.Fails, _instances + 1)]);
    }

    /// <summary>The other jobs must go on meanwhile, and the refused ones must arrive in the end.</summary>
    private async Task RefuseDeadLettersAsync(params Behaviour[] behaviours)
    {
        var letters = ConfigResource.Topic("jobs.workers.dead-letter");
        await AlterAsync(letters, ConfigAlteration.Set("max.message.bytes", "100"));
        List<Entry> refused = [];
        foreach (Behaviour behaviour in behaviours)
        {
            refused.AddRange(await world.SendAsync("jobs", 1, behaviour));
            refused[^1].IsOutOfReach = true;
            await world.DegradedAsync($"cannot write to {letters.Name}");
        }

        for (int crash = 0; crash < 2; crash++)
        {
            await world.DegradedAsync($"cannot write to {letters.Name}");
            await world.SendAsync("jobs", Some());
            await world.AccountedForAsync();
            await Task.WhenAll(world.Instances.Select(static instance => instance.KillAsync()));
        }

        await AlterAsync(letters, ConfigAlteration.Set("max.message.bytes", "1000000"));
        refused.ForEach(static entry => entry.IsOutOfReach = false);
        await world.AccountedForAsync();
    }

    private async Task AlterAsync(ConfigResource resource, ConfigAlteration change) =>
        (await Kafka.Admin.IncrementalAlterConfigsAsync(
            new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> { [resource] = [change] })).EnsureSuccess();

    /// <summary>Every instance has to get jobs, although their topic has only one partition.</summary>
    private Task ShareAsync()
    {
        var before = world.Instances.ToDictionary(static instance => instance, static instance => instance.Jobs);
        return world.UntilAsync(async () =>
        {
            await world.SendAsync("jobs", 10);
            return world.Instances.Find(instance => instance.Jobs == before.GetValueOrDefault(instance)) is { } idle ? $"{idle.Name} gets no jobs" : null;
        });
    }
}
