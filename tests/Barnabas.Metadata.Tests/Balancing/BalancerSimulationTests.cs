using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Tests.Balancing;

/// <summary>
/// Two loops whose requests interleave, get lost or are their last, while brokers restart and disks fill up. Then one
/// broker stays away, and the cluster has to heal and come to rest. With odd seeds, some topics also have to grow.
/// </summary>
public sealed class BalancerSimulationTests
{
    /// <summary>Without a synchronization context the loops continue inline, so a seed decides everything.</summary>
    [Fact]
    [Slow]
    public Task Two_loops_keep_the_minimum_and_come_to_rest() =>
        Task.Run(static () => Assert.All(Enumerable.Range(0, Tier.Choose(2, 4, 100)), Run));

    private static void Run(int seed)
    {
        var random = new Random(seed);
        var brokers = new SimulatedBrokers(random, earlyTopics: seed % 2 * 4);
        brokers.Settings[("t.0", Throttles.LeaderReplicas)] = "0:1";
        brokers.Settings[("t.1", Throttles.FollowerReplicas)] = "*";
        brokers.Settings[("2", Throttles.LeaderRate)] = "7";
        var foreign = brokers.Settings.ToDictionary();
        Loop[] loops = [new(brokers), new(brokers)];
        for (int step = 0; step < 300; step++)
        {
            int id = random.Next(1, SimulatedBrokers.Count + 1);
            brokers.Quorum.Heartbeat(id, wantFence: random.Next(100) < (brokers.IsUp(id) ? 4 : 70));
            _ = random.Next(20) == 0 ? brokers.Full.Add(id) : brokers.Full.Remove(id);
            if (random.Next(40) == 0)
            {
                loops[random.Next(2)] = new Loop(brokers);
            }

            Pass(1, 4000, lossesPerMille: 5);
        }

        int lost = random.Next(1, SimulatedBrokers.Count + 1);
        brokers.Full.Clear();
        Enumerable.Range(1, SimulatedBrokers.Count).ToList().ForEach(id => brokers.Quorum.Heartbeat(id));
        Pass(20, 4000);

        // A move that the other loop has cancelled is tried again after ten minutes.
        for (int leaps = 0; DefaultFactor.LaggingIn(brokers.Quorum.Image).Any(); leaps++)
        {
            Assert.InRange(leaps, 0, 8);
            Pass(1, 600_000);
            Pass(60, 4000);
        }

        brokers.Quorum.Fence(lost);

        // Each leap ends the rest of the partitions that have moved, so only a cluster that is even stays still.
        int before = -1;
        for (int leaps = 0; before != brokers.Reassignments; leaps++)
        {
            Assert.InRange(leaps, 0, 8);
            before = brokers.Reassignments;
            Pass(6, 4 * 3_600_000);
            Pass(60, 4000);
        }

        Assert.InRange(before, 1, int.MaxValue);
        Assert.Equal(foreign.OrderBy(static pair => pair.Key), brokers.Settings.OrderBy(static pair => pair.Key));
        Assert.All(brokers.Topics.Select(static topic => topic.Partitions[0]), static partition =>
        {
            Assert.Equal(partition.Replicas.Order(), partition.Isr.Order());
            Assert.Equal([0, 1, 2], partition.Replicas.Select(static id => id % 3).Order());
        });

        void Pass(int steps, long stepMs, int lossesPerMille = 0)
        {
            for (int step = 0; step < steps; step++)
            {
                brokers.Quorum.NowMs += stepMs;
                brokers.Replicate();
                for (int requests = random.Next(20, 80); requests > 0; requests--)
                {
                    loops[random.Next(2)].Deliver(random.Next(1000) < lossesPerMille, random.Next(1000) < lossesPerMille);
                }
            }
        }
    }

    private sealed class Loop : IBrokerRequests
    {
        private readonly SimulatedBrokers _brokers;
        private readonly Task _running;
        private readonly Queue<TaskCompletionSource<(bool, bool)>> _deliveries = [];

        public Loop(SimulatedBrokers brokers)
        {
            _brokers = brokers;
            _running = RunAsync();
        }

        public void Deliver(bool losesRequest, bool losesResponse)
        {
            _deliveries.Dequeue().SetResult((losesRequest, losesResponse));
            Assert.False(_running.IsCompleted, _running.Exception?.ToString());
        }

        public async Task<T> SendAsync<T>(int broker, ApiKey key, Func<short, IRequest<T>> request)
            where T : class, IResponse, IMessageType<T>, new()
        {
            var delivery = new TaskCompletionSource<(bool, bool)>();
            _deliveries.Enqueue(delivery);
            var (losesRequest, losesResponse) = await delivery.Task;
            var response = losesRequest || (broker > 0 && !_brokers.IsUp(broker)) ? null : (T)_brokers.Respond(broker, request(short.MaxValue));
            return response is null || losesResponse ? throw new BalancingException("No response.", isRetriable: true) : response;
        }

        private async Task RunAsync()
        {
            var balancer = new Balancer(this, () => _brokers.Quorum.NowMs);
            var pilot = new Autopilot();
            while (true)
            {
                try
                {
                    ClusterSnapshot cluster = await balancer.Reader.ReadAsync();
                    MetadataImage seen = _brokers.Seen;
                    var growth = DefaultFactor.LaggingIn(seen).ToDictionary(static topic => topic.Name, _ => DefaultFactor.AttainableIn(seen.Cluster));
                    Goals goals = pilot.GoalsFor(cluster, new Goals { Growth = growth }, healAfterMs: 20_000, _brokers.Quorum.NowMs);
                    await balancer.StepAsync(cluster, goals with { DelayMs = 20_000 });
                }
                catch (BalancingException failure)
                {
                    Assert.True(failure.IsRetriable, failure.Message);
                }
            }
        }
    }
}
