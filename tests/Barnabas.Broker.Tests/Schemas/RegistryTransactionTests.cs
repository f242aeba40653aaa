using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Broker.Schemas;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Tests.Schemas;

/// <summary>A mirror or a restore may write <c>_schemas</c> in transactions.</summary>
[Slow]
public sealed class RegistryTransactionTests
{
    [Fact]
    public async Task An_aborted_schema_is_never_served_because_compaction_would_take_its_id_away()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.Broker.RegisterAsync("a", 1);

        Append(node, Schema(id: 7, producer: 1), Schema(id: 8, producer: 2));
        Append(node, End(ControlRecordType.Commit, producer: 2), End(ControlRecordType.Abort, producer: 1));

        Assert.Equal(40403, (await node.Broker.GetAsync("/schemas/ids/7")).ErrorCode);
        Assert.Equal(RegistryCalls.Schema(8), await node.Broker.SchemaAsync(8));
        Assert.Equal(9, await node.Broker.RegisterAsync("a", 7));
    }

    [Fact]
    public async Task A_registration_waits_for_an_open_transaction()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.Broker.RegisterAsync("a", 1);
        Append(node, Schema(id: 2, producer: 1), Schema(id: 3, producer: -1));

        // The second catch-up finds nothing new.
        for (int i = 0; i < 2; i++)
        {
            var (snapshot, doubt) = await node.Broker.Schemas.Registry.Follower.CatchUpAsync();
            Assert.Equal(1, snapshot.State.SchemaCount);
            Assert.Contains("open transaction", doubt, StringComparison.Ordinal);
        }

        var registering = node.Broker.RegisterAsync("a", 4);
        Append(node, End(ControlRecordType.Commit, producer: 1));

        Assert.Equal(4, await registering);
        Assert.Equal(RegistryCalls.Schema(2), await node.Broker.SchemaAsync(2));
    }

    private static void Append(EmbeddedBroker node, params byte[][] batches)
    {
        node.Broker.Partitions.Find(SchemasTopic.Name, 0, out var partition);
        Assert.All(batches, batch => Assert.Equal(ErrorCode.None, partition!.AppendAt(partition.Log.LogEndOffset, batch, partition.LeaderEpoch).ErrorCode));
    }

    private static byte[] End(ControlRecordType type, long producer) => ControlRecords.EndTransactionBatch(new(type, 0), producer, 0, timestamp: 0);

    private static byte[] Schema(int id, long producer)
    {
        JsonObject key = new() { ["keytype"] = "SCHEMA", ["subject"] = $"restored-{id}", ["version"] = 1, ["magic"] = 1 };
        JsonObject value = new() { ["subject"] = $"restored-{id}", ["version"] = 1, ["id"] = id, ["schema"] = RegistryCalls.Schema(id), ["deleted"] = false };
        RecordBatchOptions options = producer < 0 ? new() : new() { ProducerId = producer, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true };
        using var batch = new RecordBatchBuilder(options);
        batch.Append(0, Encoding.UTF8.GetBytes(key.ToJsonString()), Encoding.UTF8.GetBytes(value.ToJsonString()));
        return batch.ToArray();
    }
}
