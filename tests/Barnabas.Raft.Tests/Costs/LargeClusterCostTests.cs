using System.Diagnostics;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Tests.Support;

namespace Barnabas.Raft.Tests.Costs;

/// <summary>
/// What 100,000 partitions with three replicas each cost three controllers, with real logs and all in this process. The 50 brokers only register: each would copy the metadata as
/// a controller does. By hand, in Release: <c>Barnabas.Raft.Tests -explicit only -class "*LargeClusterCostTests" -showLiveOutput</c>.
/// </summary>
public sealed class LargeClusterCostTests(ITestOutputHelper output) : IAsyncDisposable
{
    private const int Brokers = 50;
    private const int FirstBroker = 11;
    private const int Topics = 1000;
    private const int TopicsAtOnce = 10;
    private const int PartitionsOfTopic = 100;
    private const short Replicas = 3;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);
    private static readonly int[] Voters = [1, 2, 3];

    private readonly TemporaryDirectory[] _directories = [new(), new(), new()];
    private readonly PeerNetwork _network = new();
    private readonly SortedDictionary<int, ControllerNode> _nodes = [];

    public async ValueTask DisposeAsync()
    {
        foreach (ControllerNode node in _nodes.Values)
        {
            await node.DisposeAsync();
        }

        foreach (TemporaryDirectory directory in _directories)
        {
            directory.Dispose();
        }
    }

    [Fact(Explicit = true)]
    public async Task Create_partitions_lose_a_broker_and_replace_the_controller()
    {
        Array.ForEach(Voters, id => Start(id));
        ControllerNode active = await ActiveAsync();
        for (int broker = 0; broker < Brokers; broker++)
        {
            await active.RegisterBrokerAsync(FirstBroker + broker);
        }

        long before = GC.GetTotalMemory(forceFullCollection: true);
        await MeasureAsync($"create {Topics * PartitionsOfTopic:N0} partitions", async () =>
        {
            for (int topic = 0; topic < Topics; topic += TopicsAtOnce)
            {
                await CreateAsync(active, topic, TopicsAtOnce);
            }
        });
        await KnownToAllAsync(active);
        output.WriteLine($"{(GC.GetTotalMemory(forceFullCollection: true) - before) / Voters.Length / 1e6:F0} MB in each node");

        await MeasureAsync("a broker dies", async () =>
        {
            long epoch = active.Image.Cluster.Broker(FirstBroker)!.Epoch;
            Assert.True(await active.Loop.SubmitAsync((controller, _) => controller.FenceEndedBroker(FirstBroker, epoch)));
            await KnownToAllAsync(active);
        });
        Assert.DoesNotContain(active.Image.Topics.ById.Values, static topic => topic.Partitions.Any(static partition => partition.Leader is FirstBroker or < 0));

        await MeasureAsync("another controller takes over", async () =>
        {
            _nodes.Remove(active.Id);
            await active.DisposeAsync();
            await CreateAsync(await ActiveAsync(), Topics, 1);
        });
        await MeasureAsync("the old controller starts again", async () => await Start(active.Id).Started.WaitAsync(Patience));
    }

    private static async Task CreateAsync(ControllerNode active, int first, int count)
    {
        var request = new CreateTopicsRequest
        {
            Topics = [.. Enumerable.Range(first, count).Select(static i => new CreateTopicsRequest.CreatableTopic { Name = $"topic-{i}", NumPartitions = PartitionsOfTopic, ReplicationFactor = Replicas })],
        };
        CreateTopicsResponse response = await active.Loop.SubmitAsync((controller, _) => controller.CreateTopics(request)).WaitAsync(Patience);
        Assert.All(response.Topics, static topic => Assert.Equal(ErrorCode.None, topic.ErrorCode));
    }

    private async Task MeasureAsync(string what, Func<Task> work)
    {
        using var process = Process.GetCurrentProcess();
        TimeSpan cpu = process.TotalProcessorTime;
        long began = Stopwatch.GetTimestamp();
        await work();
        TimeSpan elapsed = Stopwatch.GetElapsedTime(began);
        process.Refresh();
        output.WriteLine($"{what}: {elapsed.TotalSeconds:F2} s, CPU of the three nodes {(process.TotalProcessorTime - cpu).TotalSeconds:F2} s");
    }

    private ControllerNode Start(int id) => _nodes[id] = ControllerNode.Start(id, Voters, _directories[id - 1].Path, _network, seed: id + (10 * _nodes.Count), maxBytesBetweenSnapshots: 20_000_000);

    /// <summary>Every node has what the active controller has published.</summary>
    private async Task KnownToAllAsync(ControllerNode active)
    {
        MetadataProvenance known = active.Image.Provenance;
        foreach (ControllerNode node in _nodes.Values)
        {
            for (Task changed = node.Changed; node.Image.Provenance.LastOffset < known.LastOffset; changed = node.Changed)
            {
                await changed.WaitAsync(Patience);
            }
        }
    }

    private async Task<ControllerNode> ActiveAsync()
    {
        while (true)
        {
            Task changed = Task.WhenAny(_nodes.Values.Select(static node => node.Changed));
            if (_nodes.Values.FirstOrDefault(static node => node.IsActive) is { } active)
            {
                await active.Started.WaitAsync(Patience);
                return active;
            }

            await changed.WaitAsync(Patience);
        }
    }
}
