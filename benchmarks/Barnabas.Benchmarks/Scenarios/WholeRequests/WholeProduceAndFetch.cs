using System.Buffers.Binary;
using Barnabas.Protocol.Messages;

namespace Barnabas.Benchmarks.Scenarios.WholeRequests;

/// <summary>One record, and the long poll that it wakes. The poll has no session, like those of librdkafka.</summary>
internal sealed class WholeProduceAndFetch : WholeProduce
{
    private const long AnyOffset = 0x0102030405060708;

    private PreparedRequest _fetch = null!;
    private Memory<byte> _offsetField;
    private long _offset;

    protected override string Kind => "whole-produce-and-fetch";

    public override void Run()
    {
        BinaryPrimitives.WriteInt64BigEndian(_offsetField.Span, _offset++);
        _fetch.Send();
        base.Run();
        _fetch.Receive();
    }

    protected override Task PrepareAsync()
    {
        var partition = new FetchRequest.FetchPartition { FetchOffset = AnyOffset, PartitionMaxBytes = 1 << 20 };
        _fetch = Prepare(new FetchRequest { MaxWaitMs = 500, MinBytes = 1, Topics = [new() { Topic = Topic, Partitions = [partition] }] }, 12);
        _offsetField = _fetch.Field(AnyOffset);
        _offset = 0;
        return base.PrepareAsync();
    }

    protected override void Check()
    {
        base.Check();
        _fetch.Checked<FetchResponse>();
    }
}
