using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Runtime;
using Barnabas.Coordination.Transactions;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Coordination.Tests.Transactions;

public sealed class PendingMarkersTests
{
    private const string Id = "payments";
    private const long ProducerId = 7;

    private readonly ScriptedLog _log = new();
    private readonly List<PendingMarkers> _pending = [];
    private readonly CoordinatorRuntime<TransactionShard> _runtime;

    public PendingMarkersTests() => _runtime = new(
        partition => new(static () => new(), static () => ProducerId, (shard, prepared) => _pending.Add(new(_runtime!, partition, shard, prepared))),
        TransactionRecordTypes.Codec,
        new() { RunElsewhere = static work => work() },
        new FakeTimeProvider(),
        NullLogger.Instance);

    [Fact]
    public async Task Pending_markers_do_not_come_back_with_the_leadership()
    {
        PendingMarkers old = await CommitAsync();
        _runtime.Unload(0, 2);
        _runtime.Load(0, _log.LeaderEpoch = 3, _log);
        Assert.Null(old.Marker);
        Assert.Equal(3, _pending[1].Marker?.CoordinatorEpoch);
    }

    [Fact]
    public async Task Pending_markers_outlast_a_new_epoch_of_the_same_leader()
    {
        PendingMarkers pending = await CommitAsync();
        _log.LeaderEpoch = 2;
        Assert.False(await pending.TryCompleteAsync());
        _runtime.Load(0, 2, _log);
        Assert.Equal(2, pending.Marker?.CoordinatorEpoch);
        Assert.True(await pending.TryCompleteAsync());
    }

    private async Task<PendingMarkers> CommitAsync()
    {
        _runtime.Load(0, 1, _log);
        await _runtime.AskAsync<ProducerAnswer>(0, static (shard, decision, reply) => shard.Start(decision, new(Id, 1000, -1, -1), reply));
        await _runtime.AskAsync<PartitionsAnswer>(0, static (shard, decision, reply) => shard.Enlist(decision, new(Id, ProducerId, 0, [new("t", 0)], 0), reply));
        await _runtime.AskAsync<ProducerAnswer>(0, static (shard, decision, reply) => shard.Endings.End(decision, new(Id, ProducerId, 0, IsCommit: true, EndsEpoch: false), reply));
        return Assert.Single(_pending);
    }
}
