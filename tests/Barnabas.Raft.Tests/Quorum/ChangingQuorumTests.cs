using Barnabas.Protocol.Errors;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Tests.Support;
using Barnabas.Raft.Voters;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Tests.Quorum;

/// <summary>Controllers on real logs whose voters change: node 1 begins alone.</summary>
public sealed class ChangingQuorumTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly PeerNetwork _network = new();
    private readonly TemporaryDirectory[] _directories = [new(), new()];
    private readonly List<ControllerNode> _nodes = [];

    public async ValueTask InitializeAsync()
    {
        await StartAsync(1);
        await _nodes[0].RegisterBrokerAsync(11);
        await StartAsync(2);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        foreach (TemporaryDirectory directory in _directories)
        {
            directory.Dispose();
        }
    }

    [Fact]
    public async Task Voters_are_known_again_after_snapshots_and_restarts()
    {
        QuorumDescription alone = _nodes[0].Loop.Quorum;
        Assert.Equal((1, 2), (alone.Voters.Single().NodeId, alone.Observers.Single().NodeId));
        Assert.Equal(_nodes[1].DirectoryId, alone.Observers.Single().DirectoryId);
        await ChangeAsync(new AddVoterRequest(SelfOf(1), AwaitsCommit: true));
        for (int i = 0; i < 20; i++)
        {
            // Enough for several snapshots, which replace the record that names the voters.
            Assert.Equal(ErrorCode.None, await _nodes[0].CreateAsync($"topic-{i}").WaitAsync(Patience));
        }

        await StopAsync();
        RequireRelocation(_directories[0].Path);
        await Task.WhenAll(StartAsync(1), StartAsync(2));

        ControllerNode leader = _nodes.Single(node => node.Loop.Quorum.Voters.Count > 0);
        Assert.Equal([1, 2], leader.Loop.Quorum.Voters.Select(voter => voter.NodeId));
        Assert.Equal([.. _nodes.OrderBy(node => node.Id).Select(node => node.DirectoryId)], leader.Loop.Quorum.Voters.Select(voter => voter.DirectoryId));
        Assert.All(leader.Loop.Quorum.Voters, voter => Assert.Equal(9093, Assert.Single(voter.Endpoints).Address.Port));
        Assert.Equal(20, leader.Image.Topics.ById.Count);
    }

    [Fact]
    public async Task Leader_leaves_its_quorum_to_the_other_voter()
    {
        await ChangeAsync(new AddVoterRequest(SelfOf(1), AwaitsCommit: true));
        await ChangeAsync(new RemoveVoterRequest(SelfOf(0).Key));

        using var patience = new CancellationTokenSource(Patience);
        for (Task changed = _nodes[1].Changed; !_nodes[1].IsActive; changed = _nodes[1].Changed)
        {
            await changed.WaitAsync(patience.Token);
        }

        Assert.Equal(ErrorCode.None, await _nodes[1].CreateAsync("orders").WaitAsync(Patience));
        Assert.Equal([2], _nodes[1].Loop.Quorum.Voters.Select(voter => voter.NodeId));
    }

    /// <summary>Voter 2 gets another address on a stopped node, whose log stays whole.</summary>
    private static void RequireRelocation(string directory)
    {
        var moved = new NodeAddress("moved", 9095);
        Assert.NotEmpty(new VoterRelocation(FileDisk.Instance, directory, new Dictionary<int, NodeAddress> { [2] = moved }, "CONTROLLER").Rewrite());

        using var log = MetadataLog.Open(new MetadataLogOptions { LogDirectory = directory, Storage = new StorageContext(TimeProvider.System, new Random(1)) });
        VoterSet voters = log.ReadVoters(VoterSet.Empty, log.ReadSnapshot(log.LatestSnapshot!.Value)).Current.Voters;
        Assert.Equal([9093, 9095], voters.Voters.Select(voter => voter.Endpoints.Single().Address.Port));
    }

    private async Task ChangeAsync(QuorumRequest change)
    {
        QuorumResponse response = await _nodes[0].Quorum.AskAsync(change).WaitAsync(Patience);
        Assert.Equal((ErrorCode.None, null), (response.Error, ((VoterResponse)response).Message));
    }

    private Voter SelfOf(int index) => new(new ReplicaKey(_nodes[index].Id, _nodes[index].DirectoryId)) { Endpoints = [new("CONTROLLER", new("127.0.0.1", 9093))], MaxKRaftVersion = 1 };

    private async Task StartAsync(int id)
    {
        var node = ControllerNode.Start(id, [1], _directories[id - 1].Path, _network, seed: id + _nodes.Count, maxBytesBetweenSnapshots: 500, isDynamic: true);
        _nodes.Add(node);
        await node.Started.WaitAsync(Patience);
    }

    private async Task StopAsync()
    {
        foreach (ControllerNode node in _nodes)
        {
            await node.DisposeAsync();
        }

        _nodes.Clear();
    }
}
