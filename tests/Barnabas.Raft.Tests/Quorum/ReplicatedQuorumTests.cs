using Barnabas.Protocol.Errors;
using Barnabas.Raft.Log;
using Barnabas.Raft.Tests.Support;

namespace Barnabas.Raft.Tests.Quorum;

/// <summary>Three controllers with real logs, loops and clocks, connected within the process.</summary>
public sealed class ReplicatedQuorumTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly int[] Voters = [1, 2, 3];

    private readonly TemporaryDirectory[] _directories = [new(), new(), new()];
    private readonly PeerNetwork _network = new();
    private readonly SortedDictionary<int, ControllerNode> _nodes = [];
    private int _starts;

    public async ValueTask InitializeAsync()
    {
        foreach (int id in Voters)
        {
            Start(id);
        }

        await Task.WhenAll(_nodes.Values.Select(node => node.Started)).WaitAsync(Patience);
        await (await ActiveAsync()).RegisterBrokerAsync(11);
    }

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

    [Fact]
    public async Task What_the_active_controller_decides_is_known_to_all()
    {
        await CreateAsync("orders");

        foreach (ControllerNode node in _nodes.Values)
        {
            await UntilKnownAsync(node, "orders");
        }

        Assert.Single(_nodes.Values, node => node.IsActive);
    }

    [Fact]
    public async Task Another_controller_takes_over_and_nothing_acknowledged_is_lost()
    {
        var acknowledged = new List<string>();
        for (int round = 0; round < 4; round++)
        {
            for (int i = 0; i < 5; i++)
            {
                acknowledged.Add(await CreateAsync($"topic-{round}-{i}"));
            }

            ControllerNode active = await ActiveAsync();
            await StopAsync(active.Id);
            acknowledged.Add(await CreateAsync($"topic-{round}-without-{active.Id}"));
            Start(active.Id);
        }

        foreach (ControllerNode node in _nodes.Values)
        {
            await UntilKnownAsync(node, acknowledged[^1]);
            Assert.Equal(acknowledged.Order(), node.Image.Topics.ById.Values.Select(topic => topic.Name).Order());
        }
    }

    [Fact]
    public async Task Isolated_controller_decides_nothing_and_follows_its_successor_afterwards()
    {
        ControllerNode isolated = await ActiveAsync();
        _network.Isolate(isolated.Id, true);
        Task<ErrorCode> undecided = isolated.CreateAsync("lost");

        await CreateAsync("kept", isolated.Id);
        await Assert.ThrowsAsync<RaftStorageException>(() => undecided).WaitAsync(Patience);
        _network.Isolate(isolated.Id, false);

        await UntilKnownAsync(isolated, "kept");
        Assert.Null(isolated.Image.Topics.Find("lost"));
    }

    [Fact]
    public async Task Controller_with_an_empty_disk_starts_from_a_snapshot()
    {
        await StopAsync(3);
        for (int i = 0; i < 20; i++)
        {
            await CreateAsync($"topic-{i}");
        }

        string log = MetadataLog.PathIn(_directories[2].Path);
        Directory.Delete(_directories[2].Path, recursive: true);
        Directory.CreateDirectory(_directories[2].Path);
        ControllerNode node = Start(3);

        await UntilKnownAsync(node, "topic-19");
        Assert.Equal(20, node.Image.Topics.ById.Count);
        Assert.NotEmpty(Directory.GetFiles(log, "*.checkpoint"));
    }

    private static async Task UntilKnownAsync(ControllerNode node, string topic)
    {
        using var patience = new CancellationTokenSource(Patience);
        for (Task changed = node.Changed; node.Image.Topics.Find(topic) is null; changed = node.Changed)
        {
            await changed.WaitAsync(patience.Token);
        }
    }

    private ControllerNode Start(int id) =>
        _nodes[id] = ControllerNode.Start(id, Voters, _directories[id - 1].Path, _network, seed: ++_starts, maxBytesBetweenSnapshots: 500);

    private async Task StopAsync(int id)
    {
        _nodes.Remove(id, out ControllerNode? node);
        await node!.DisposeAsync();
    }

    private async Task<ControllerNode> ActiveAsync(int except = -1)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (true)
        {
            Task changed = Task.WhenAny(_nodes.Values.Select(node => node.Changed));
            if (_nodes.Values.FirstOrDefault(node => node.IsActive && node.Id != except) is { } active)
            {
                return active;
            }

            await changed.WaitAsync(patience.Token);
        }
    }

    /// <summary>Creates a topic through whichever controller is active, as often as it takes.</summary>
    private async Task<string> CreateAsync(string topic, int except = -1)
    {
        while (true)
        {
            try
            {
                ErrorCode error = await (await ActiveAsync(except)).CreateAsync(topic).WaitAsync(Patience);
                Assert.Contains(error, new[] { ErrorCode.None, ErrorCode.TopicAlreadyExists });
                return topic;
            }
            catch (RaftStorageException)
            {
                // The leadership has moved in this moment.
            }
        }
    }
}
