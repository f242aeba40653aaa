using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Differential.Tests.Comparing;
using Barnabas.Differential.Tests.Nodes;
using Barnabas.Tools.Dumping;
using Barnabas.Tools.Running;

namespace Barnabas.Differential.Tests.Conversations;

/// <summary>What the classic conversations leave in <c>__consumer_offsets</c>, record by record, as dump-log reads it; ids and clocks aside.</summary>
public sealed partial class ClassicRecordSuite : ConversationSuite
{
    /// <summary>It stops the node.</summary>
    internal const string OnlyCase = "Records of the classic conversations";

    private const string Tombstone = "<DELETE>";
    private const int AtATime = 6;

    /// <summary>Runs dump-log with these arguments, and returns its output.</summary>
    internal Func<string[], Task<string>> DumpLog { get; init; } = OurDumpLogAsync;

    private protected override (string File, Conversation[] Conversations)[] Files => [];

    private protected override IEnumerable<(string File, string Name)> Cases => [("Records", OnlyCase)];

    private protected override bool NeedsFiles => true;

    /// <summary>On a slow machine, members of the first conversations would otherwise time out before the last one ends, which adds records.</summary>
    private protected override int LongestSessionMs => 3_600_000;

    private protected override async Task<Answers> PlayAsync(string name)
    {
        Conversation[] untimed = [.. ClassicSuite.All.Where(static conversation => conversation.Lowest < Conversation.HighestLevel)];
        string[] requests = new string[untimed.Length];

        // Each has a group of its own, and most of its time is spent in waiting.
        await Parallel.ForAsync(
            0, untimed.Length, new ParallelOptions { MaxDegreeOfParallelism = AtATime }, async (i, _) => requests[i] = (await PlayAsync(untimed[i], untimed[i].Highest)).Requests);
        Array.ForEach(requests, Requests.Add);
        await Node.KillAsync();

        string[] records = await RecordsAsync();
        Assert.NotEmpty(records);
        return new() { [new(Conversation.HighestLevel)] = [.. records.Select(static (record, i) => KeyValuePair.Create($"{i + 1}. record", record))] };
    }

    private static async Task<string> OurDumpLogAsync(string[] arguments)
    {
        using var output = new MemoryStream();
        using var error = new StringWriter();
        int exitCode = await ToolRunner.RunAsync(new DumpLogTool(static _ => false), arguments, new ToolContext(Stream.Null, output, error), CancellationToken.None);
        Assert.True(exitCode == 0, error.ToString());
        return Encoding.UTF8.GetString(output.ToArray());
    }

    /// <summary>The records of each group in their order: groups are in several partitions, and their conversations in none.</summary>
    private async Task<string[]> RecordsAsync()
    {
        string[] files = [.. Directory.GetDirectories(Node.DataDirectory, "__consumer_offsets-*").SelectMany(partition => Directory.GetFiles(partition, "*.log"))];
        string dump = (await DumpLog(["--offsets-decoder", "--files", string.Join(',', files)])).ReplaceLineEndings("\n");
        var records = RecordLine().Matches(dump).Select(line => (Key: JsonNode.Parse(line.Groups[1].Value)!, Value: line.Groups[2].Value));
        return
        [
            .. records.GroupBy(record => $"{record.Key["data"]!["group"]}")
                .OrderBy(group => group.Key, StringComparer.Ordinal)
                .SelectMany(group => group.Select(record => $"{record.Key.ToJsonString()} = {Chance().Replace(Sorted(record.Value), "…")}")),
        ];
    }

    /// <summary>Members have no order.</summary>
    private static string Sorted(string value)
    {
        if (value == Tombstone)
        {
            return value;
        }

        var json = JsonNode.Parse(value)!;
        if (json["data"]?["members"] is JsonArray members)
        {
            var sorted = members.Select(member => member!.ToJsonString()).OrderBy(member => Chance().Replace(member, "…"), StringComparer.Ordinal);
            json["data"]!["members"] = new JsonArray([.. sorted.Select(member => JsonNode.Parse(member))]);
        }

        return json.ToJsonString();
    }

    [GeneratedRegex(@"key: (\{.*\}) payload: (.*)$", RegexOptions.Multiline)]
    private static partial Regex RecordLine();

    /// <summary>Ids and clocks.</summary>
    [GeneratedRegex(@"(?<=-)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?<=""topicId"":"")(?!A{22})[^""]*|(?<=""\w*Timestamp"":)\d+")]
    private static partial Regex Chance();
}
