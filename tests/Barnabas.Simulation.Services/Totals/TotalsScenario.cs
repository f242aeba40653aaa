using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Protocol.Apis;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Owners = System.Collections.Generic.HashSet<(string Group, Barnabas.Client.TopicPartition Partition, string Instance)>;

namespace Barnabas.Simulation.Services.Totals;

/// <summary>Takes services that keep totals through faults in a random order, and compares the totals with the input after each.</summary>
internal sealed class TotalsScenario(Bank bank)
{
    /// <summary>A transaction is stopped before its records, before its offsets, or before its commit.</summary>
    private static readonly ApiKey[] Stages = [ApiKey.Produce, ApiKey.TxnOffsetCommit, ApiKey.EndTxn];

    private int _names;

    private KafkaCluster Kafka => bank.Kafka;

    public async Task RunAsync(TotalsStep[] steps)
    {
        await bank.StartAsync();
        for (int instances = bank.Random.Next(2, 4); instances > 0; instances--)
        {
            OpenNew();
        }

        await SettleAsync();
        TotalsStep[] order = [.. steps];
        bank.Random.Shuffle(order);
        foreach (TotalsStep step in order)
        {
            bank.Phase = $"{step}";
            bank.Trace($"STEP {step}");
            await RunAsync(step);
            await SettleAsync();
        }
    }

    private Task RunAsync(TotalsStep step) => step switch
    {
        TotalsStep.Abort => AbortAsync(),
        TotalsStep.Throw => ThrowAsync(),
        TotalsStep.Deploy => DeployAsync(),
        TotalsStep.Lag => LagAsync(),
        TotalsStep.Kill => KillAsync(),
        TotalsStep.Vanish => VanishAsync(),
        TotalsStep.Freeze => FreezeAsync(),
        TotalsStep.Failover => FailOverAsync(),
        _ => throw new ArgumentOutOfRangeException(nameof(step)),
    };

    private void OpenNew() => bank.Open($"instance-{_names++}");

    private Branch AnyBranch() => bank.Branches[bank.Random.Next(bank.Branches.Count)];

    private async Task SettleAsync()
    {
        await OwnersAsync(bank.Branches);
        await bank.PayAsync();
        await bank.BalancedAsync();
    }

    private async Task AbortAsync()
    {
        Task[] aborts =
        [
            .. from style in Style.All
               from _ in Enumerable.Range(0, bank.Random.Next(1, 4))
               select Kafka.AbortNextTransactionAsync(style.Totals, Timeout.InfiniteTimeSpan),
        ];
        await bank.UnderLoadAsync(Task.WhenAll(aborts), "a service commits nothing to its table");
        for (int lost = 0; lost < 6; lost++)
        {
            Kafka.Replies.Next(ApiKey.EndTxn, FakeReply.LoseAnswer);
        }

        await bank.PayAsync();
    }

    private async Task ThrowAsync()
    {
        for (int round = 0; round < 3; round++)
        {
            await bank.PayAsync(failsOnce: true);
        }
    }

    private async Task DeployAsync()
    {
        Branch old = AnyBranch();
        OpenNew();
        await OwnersAsync(bank.Branches);
        await StopAsync(old);
    }

    /// <summary>An instance whose tables lack the latest totals takes over partitions. It has to wait for its tables.</summary>
    private async Task LagAsync()
    {
        Branch behind = AnyBranch();
        behind.Tables.Stall();
        await bank.PayAsync();
        await CommittedAsync(await OwnersAsync(bank.Branches), "a service waits for its table, although no partition has moved");
        await StopAsync(bank.Branches.First(branch => branch != behind));
        await OwnersAsync(bank.Branches);
        await PayForAWhileAsync();
        behind.Tables.Resume();
        OpenNew();
    }

    /// <summary>The instance comes back under its name, which ends its open transactions.</summary>
    private async Task KillAsync()
    {
        Branch victim = await StallOneAsync();
        bank.Kill(victim);
        bank.Open(victim.Name);
    }

    /// <summary>The instance never comes back. Its transactions stay open until the brokers fence it, as they do at a timeout.</summary>
    private async Task VanishAsync()
    {
        Owners kept = await OwnersAsync(bank.Branches);
        Branch victim = await StallOneAsync();
        bank.Kill(victim);
        kept.IntersectWith(await OwnersAsync(bank.Branches));
        await bank.PayAsync();
        await CommittedAsync(kept, "a dead instance's open transaction stops a partition that has not moved");
        OpenNew();
        await PayForAWhileAsync();
        (await Kafka.Admin.FenceProducersAsync(victim.TransactionalIds)).EnsureSuccess();
    }

    /// <summary>The instance wakes up in the middle of its transactions, after others have got its partitions.</summary>
    private async Task FreezeAsync()
    {
        Branch sleeper = await StallOneAsync();
        sleeper.Freeze();
        await OwnersAsync([.. bank.Branches.Where(branch => branch != sleeper)]);
        await PayForAWhileAsync();
        bank.Trace($"{sleeper.Name} wakes up");
        sleeper.Thaw();
    }

    private async Task FailOverAsync()
    {
        KafkaNode node = Kafka.Node(bank.Random.Next(1, 4));
        await bank.PayAsync();
        await node.KillAsync();
        await PayForAWhileAsync();
        await bank.UnderLoadAsync(node.StartAgainAsync(), $"broker {node.Id} does not start");
    }

    private async Task<Branch> StallOneAsync()
    {
        Branch branch = AnyBranch();
        ApiKey stage = Stages[bank.Random.Next(Stages.Length)];
        bank.Trace($"{branch.Name} stalls before {stage}");
        branch.StallAt(stage);
        await bank.UnderLoadUntilAsync(() => branch.HasStalled, $"a service of {branch.Name} sends no {stage}");
        return branch;
    }

    private Task StopAsync(Branch branch)
    {
        bank.Branches.Remove(branch);
        return bank.UnderLoadAsync(branch.StopAsync(), $"{branch.Name} does not stop");
    }

    /// <summary>Gives a service that should wait the time to make a mistake.</summary>
    private Task PayForAWhileAsync()
    {
        int rounds = bank.Random.Next(4, 8);
        return bank.UnderLoadUntilAsync(() => --rounds == 0, "the payments are not acknowledged");
    }

    /// <summary>Waits under load until exactly these instances share the partitions in every group.</summary>
    private async Task<Owners> OwnersAsync(IReadOnlyList<Branch> branches)
    {
        Owners owners = [];
        await bank.UnderLoadUntilAsync(async () =>
        {
            owners.Clear();
            foreach (var (name, group) in await Kafka.Admin.DescribeConsumerGroupsAsync(Style.All.Select(static style => style.Group)))
            {
                if (group is not { IsSuccess: true, Value: { State: GroupState.Stable, Members: var members } }
                    || !members.Select(static member => member.ClientId).Order().SequenceEqual(branches.Select(static one => one.Name).Order()))
                {
                    return $"the group {name} does not settle with {string.Join(", ", branches.Select(static one => one.Name))}";
                }

                owners.UnionWith(from member in members from partition in member.Assignment select (name, partition, member.ClientId));
            }

            return owners.Count == Style.All.Count * bank.Payments.Partitions ? null : "a partition has no owner";
        });
        return owners;
    }

    /// <summary>Waits until these partitions are committed up to their last payment.</summary>
    private Task CommittedAsync(Owners owners, string error) => bank.UntilAsync(async () =>
    {
        foreach (var group in owners.GroupBy(static owner => owner.Group))
        {
            TopicPartition[] partitions = [.. group.Select(static owner => owner.Partition)];
            var committed = await Kafka.Admin.ListConsumerGroupOffsetsAsync(group.Key, partitions);
            foreach (var (_, partition, instance) in group.Where(owner => committed[owner.Partition].Value?.Offset != bank.Payments.Ends[owner.Partition]))
            {
                return $"{error}: {partition} of {group.Key} on {instance}";
            }
        }

        return null;
    });
}
