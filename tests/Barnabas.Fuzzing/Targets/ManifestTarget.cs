using Barnabas.Storage.Tiering.Layout;

namespace Barnabas.Fuzzing.Targets;

/// <summary>The manifest of a remote segment, which anybody with access to the bucket may have written.</summary>
internal sealed class ManifestTarget() : FuzzTarget("manifest")
{
    private const string Rest = """
        "segmentIndexes":{"offset":{"position":0,"size":8},"timestamp":{"position":8,"size":12},
        "producerSnapshot":{"position":20,"size":10},"leaderEpoch":{"position":30,"size":8},"transaction":null},
        "remoteLogSegmentMetadata":{"remoteLogSegmentId":{"topicIdPartition":{"topicId":"lZ6vvmajTWKDBUTV6SQAtQ",
        "topicPartition":{"topic":"orders","partition":4}},"id":"adh9f8BMS4anaUnD8KWfWg"},"startOffset":100,"endOffset":1000,
        "maxTimestampMs":1700000000000,"brokerId":2,"eventTimestampMs":1700000000001,"segmentLeaderEpochs":{"0":100,"2":300}}}
        """;

    private const string Sizes = "\"originalChunkSize\":100,\"originalFileSize\":250";
    private const string Fixed = $"\"type\":\"fixed\",{Sizes},\"transformedChunkSize\":100,\"finalTransformedChunkSize\":50";
    private const string Variable = $"\"type\":\"variable\",{Sizes},\"transformedChunks\":\"KLUv/SAPeQAAAAAAAwAAAAoBAAoAAAAe\"";

    public override IEnumerable<byte[]> Samples => Utf8(Of(Fixed, "false"), Of(Fixed, "true"), Of(Variable, "true"));

    public override IEnumerable<byte[]> Tokens =>
        Utf8("null", "true", "-1", "0", "9", "2147483647", "9223372036854775807", "1e9", "\"encryption\":{},", "\\ud800", "PFA1", "[", "{", "\"", ",", " ");

    /// <summary>A few digits may stand for the largest number of chunks, and each has a size and a position.</summary>
    protected override long BaseBudget => base.BaseBudget + (CompressedChunks.MaxCount * 24L);

    protected override bool Accepts(byte[] input) => Passes<InvalidDataException>(() => ManifestReader.ReadSegment(input));

    private static string Of(string chunkIndex, string compression) =>
        $"{{\"version\":\"1\",\"chunkIndex\":{{{chunkIndex}}},\"compression\":{compression},{Rest}";
}
