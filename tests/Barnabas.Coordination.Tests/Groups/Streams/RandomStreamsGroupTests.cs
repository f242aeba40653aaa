using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Groups.Streams.Tasks;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Tests.Groups.Streams;

/// <summary>Threads join, leave, stall and crash, while responses are lost, appends fail, settings change and the shard is loaded again.</summary>
public sealed class RandomStreamsGroupTests
{
    private const int Partitions = 5;

    [Fact]
    [Slow]
    public void No_task_has_two_owners_and_the_group_converges()
    {
        for (int seed = 0; seed < Tier.Choose(20, 40, 600); seed++)
        {
            Random random = new(seed);
            StreamsBench streams = new(Partitions);
            streams.Settings = new()
            {
                StandbyReplicas = random.Next(3),
                AssignmentIntervalMs = 1000 * random.Next(2),
                InitialRebalanceDelayMs = 3000 * random.Next(2),
            };
            for (int step = 0; step < 300; step++)
            {
                Step(streams, random, $"m{step}");
                CheckOwners(streams, seed);
            }

            streams.Threads.Add(new(streams, "last", "p0", null));
            for (int round = 0; round < 25; round++)
            {
                streams.Bench.Advance(5000);
                foreach (SimulatedThread thread in streams.Threads)
                {
                    thread.Beat();
                    thread.Follow();
                    CheckOwners(streams, seed);
                }
            }

            CheckConverged(streams, seed);
            CheckCompacted(streams, random);
        }
    }

    private static void Step(StreamsBench streams, Random random, string newId)
    {
        SimulatedThread? thread = streams.Threads.Count == 0 ? null : streams.Threads[random.Next(streams.Threads.Count)];
        switch (thread is null ? 0 : random.Next(100))
        {
            case < 6:
                string? instance = random.Next(2) == 0 ? $"i{random.Next(4)}" : null;
                streams.Threads.Add(new(streams, newId, $"p{random.Next(4)}", streams.Threads.Exists(other => other.Instance == instance) ? null : instance));
                break;
            case < 9:
                thread!.Leave(thread.Instance is null ? -1 : -2);
                break;
            case < 10:
                streams.Threads.Remove(thread!);
                break;
            case < 12:
                streams.Bench.Restart();
                break;
            case < 14:
                streams.Bench.FailNextAppend(ErrorCode.CoordinatorNotAvailable);
                break;
            case < 15:
                streams.Settings = streams.Settings with { StandbyReplicas = random.Next(3) };
                break;
            case < 23:
                streams.Bench.Advance(random.Next(6000));
                break;
            case < 45:
                thread!.Follow();
                break;
            default:
                thread!.Beat(losesResponse: random.Next(10) == 0);
                break;
        }
    }

    /// <summary>Looks at what the threads run. One that the coordinator has removed may still run its tasks, but cannot commit.</summary>
    private static void CheckOwners(StreamsBench streams, int seed)
    {
        var members = (streams.Bench.Shard.Groups.Find(StreamsBench.Id) as StreamsGroup)?.Members;
        var running = streams.Threads
            .Where(thread => members?.ContainsKey(thread.Id) == true)
            .SelectMany(static thread => thread.Running.All.Select(task => (thread.Process, task.Task, task.Role)))
            .ToArray();
        Assert.True(running.Where(static one => one.Role == TaskRole.Active).CountBy(static one => one.Task)
            .All(static task => task.Value == 1), $"Seed {seed}: two owners");
        Assert.True(running.CountBy(static one => (one.Process, one.Task)).All(static task => task.Value == 1), $"Seed {seed}: a process has a task twice");
    }

    private static void CheckConverged(StreamsBench streams, int seed)
    {
        int[] active = [.. streams.Threads.Select(static thread => thread.Running.All.Count(static task => task.Role == TaskRole.Active))];
        int standbys = streams.Threads.Sum(static thread => thread.Running.Count) - active.Sum();
        int replicas = Math.Min(streams.Settings.StandbyReplicas, streams.Threads.DistinctBy(static thread => thread.Process).Count() - 1);
        Assert.Equal(
            (seed, StreamsGroupState.Stable, streams.Threads.Count, 2 * Partitions, replicas * Partitions),
            (seed, streams.Group.State, streams.Group.Members.Count, active.Sum(), standbys));
        Assert.InRange(active.Max() - active.Min(), 0, 1);
    }

    /// <summary>The cleaner overtakes the load at some record.</summary>
    private static void CheckCompacted(StreamsBench streams, Random random)
    {
        IReadOnlyList<CoordinatorRecord> log = streams.Bench.Log;
        HashSet<int> kept =
        [
            .. log.Index().GroupBy(static entry => (entry.Item.Type, RecordAssert.Describe(entry.Item.Key))).Select(static key => key.Last().Index),
        ];
        foreach (int read in (int[])[0, random.Next(log.Count), log.Count])
        {
            GroupShard shard = GroupBench.NewShard(streams.Bench.Configuration, random);
            foreach (int offset in Enumerable.Range(0, log.Count).Where(offset => offset < read || kept.Contains(offset)))
            {
                shard.Replay(log[offset], offset, -1, -1);
            }

            Assert.Equal(StreamsBench.Text(streams.Bench.Shard), StreamsBench.Text(shard));
        }
    }
}
