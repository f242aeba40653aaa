using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Tests.Balancing;

public sealed class ClusterReaderTests
{
    [Fact]
    public async Task Slow_brokers_are_waited_for_at_the_same_time()
    {
        var brokers = new SlowBrokers(new SimulatedBrokers(new Random(1)));

        Task<ClusterSnapshot> reading = new ClusterReader(brokers, static () => 0).ReadAsync();
        Assert.Equal(SimulatedBrokers.Count, brokers.Waiting);

        brokers.Thawed.SetResult();
        Assert.All((await reading).Brokers.Values, static broker => Assert.Single(broker.Disks));
    }

    private sealed class SlowBrokers(SimulatedBrokers cluster) : IBrokerRequests
    {
        private readonly Lock _gate = new();

        public TaskCompletionSource Thawed { get; } = new();

        public int Waiting { get; private set; }

        public async Task<T> SendAsync<T>(int broker, ApiKey key, Func<short, IRequest<T>> request)
            where T : class, IResponse, IMessageType<T>, new()
        {
            if (key == ApiKey.DescribeLogDirs)
            {
                Waiting++;
                await Thawed.Task;
            }

            lock (_gate)
            {
                return (T)cluster.Respond(broker, request(short.MaxValue));
            }
        }
    }
}
