using Barnabas.Protocol.Messages;

namespace Barnabas.Benchmarks.Scenarios.WholeRequests;

/// <summary>One record of 100 bytes.</summary>
internal class WholeProduce : WholeRequest
{
    private PreparedRequest _produce = null!;

    protected override string Kind => "whole-produce";

    public override void Run() => _produce.Call();

    protected override Task PrepareAsync()
    {
        var partition = new ProduceRequest.PartitionProduceData { Records = new(Batches.Make(records: 1, recordSize: 100)) };
        _produce = Prepare(new ProduceRequest { Acks = -1, TimeoutMs = 60_000, TopicData = [new() { Name = Topic, PartitionData = [partition] }] }, 12);
        return Task.CompletedTask;
    }

    protected override void Check() => _produce.Checked<ProduceResponse>();
}
