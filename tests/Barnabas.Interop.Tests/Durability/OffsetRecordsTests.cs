using System.Text.RegularExpressions;
using Barnabas.Interop.Tests.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>What both brokers write of the same conversation to <c>__consumer_offsets</c> is the same, as Apache Kafka's dump-log reads it.</summary>
public sealed partial class OffsetRecordsTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Records_of_the_same_conversation_are_the_same()
    {
        ApacheKafka.Require();

        string[][] records = await Task.WhenAll(RecordsAsync(BrokerKind.Apache), RecordsAsync(BrokerTarget.Kind));

        output.WriteLine(string.Join('\n', records[1]));
        Assert.NotEmpty(records[0]);
        Assert.Equal(records[0], records[1]);
    }

    /// <summary>What a broker has in its <c>__consumer_offsets</c> after the conversation, one line a record, ids and clocks aside.</summary>
    private static async Task<string[]> RecordsAsync(BrokerKind kind)
    {
        await using var broker = await BrokerProcess.StartAsync(kind, ("offsets.topic.num.partitions", "1"));
        await using (var peer = new Peer(broker.Port))
        {
            await SharedOffsets.WriteAsync(peer);
            await SharedOffsets.DeleteOffsetAsync(peer, SharedOffsets.Simple, 2);
            var deleted = await peer.PrepareAsync(new DeleteGroupsRequest { GroupsNames = [SharedOffsets.Simple] }, 2);
            Assert.Equal(ErrorCode.None, deleted.Results.Single().ErrorCode);
        }

        await broker.KillAsync();
        string log = Path.Combine(broker.PartitionDirectory("__consumer_offsets", 0), "00000000000000000000.log");
        var dump = (await Tool.JavaAsync("dump-log", $"--offsets-decoder --files {log}")).Succeeded();
        return [.. RecordLine().Matches(dump.Out).Select(line => Chance().Replace(line.Value, "…"))];
    }

    [GeneratedRegex(@"key: \{.*$", RegexOptions.Multiline)]
    private static partial Regex RecordLine();

    /// <summary>Ids and clocks: what two runs of the same broker write differently.</summary>
    [GeneratedRegex(@"(?<=""topicId"":"")(?!A{22})[^""]*|(?<=""(leader|memberId|clientHost|clientId)"":"")[^""]*|(?<=""\w*Timestamp"":)\d+")]
    private static partial Regex Chance();
}
