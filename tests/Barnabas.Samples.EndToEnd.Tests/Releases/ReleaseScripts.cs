namespace Barnabas.Samples.EndToEnd.Tests.Releases;

/// <summary>The command lines of <see cref="ReleaseRun"/>.</summary>
internal static class ReleaseScripts
{
    private const string Item = """{"item":"pen"}""";

    /// <summary>The commands of each step, with their input. A ~ stands for the file of a JSON schema.</summary>
    public static Dictionary<string, (string Command, string Input)[]> Steps { get; } = new()
    {
        ["lines"] =
        [
            ("topics create lines --partitions 3 --set retention=1d --set retention.bytes=1GB", ""),
            ("produce lines --key-separator : --null-marker NULL -H source:web", "ann:Köln\r\nbob:NULL\ncyd:\n\n"),
            ("topics set lines retention=default cleanup.policy=compact", ""),
            ("topics set lines retention=default cleanup.policy=compact --yes", ""),
        ],
        ["import"] =
        [
            ("topics --create --topic import --config retention.ms=60000", ""),
            ("produce import --input json", """[{"key":"ann","value":{"sum":1.50}},{"valueBase64":"/wA="}]"""),
            ("produce import --input json", """{"value":"old","timestamp":1000}"""),
            ("console-producer --topic import", "a\n\n"),
        ],
        ["encoded"] =
        [
            ("topics create encoded", ""),
            ("schemas register --subject encoded-value --file ~", ""),
            ("produce encoded", $"{Item}\n[]"),
            ("produce encoded", Item),
        ],
        ["documented"] =
        [
            ("topics create documented", ""),
            ("produce documented", Item),
            ("schemas register --subject documented-value --file ~", ""),
            ("produce documented", Item),
        ],

        // CRC-32 puts ann into partition 3 of 6, and murmur2 into 2.
        ["hashed"] =
        [
            ("topics create hashed --partitions 6", ""),
            ("produce hashed --key ann --partition 3", "a"),
            ("produce hashed --key ann", "b"),
        ],
        ["typed"] =
        [
            ("topics create typed", ""),
            ("produce typed --raw", $"\0\0\0\0\u0001{Item}"),
            ("produce typed", Item),
        ],
        ["tested"] =
        [
            ("topics create tested", ""),
            ("schemas register --subject tested-value --file ~", ""),
            ("produce tested --raw", "test"),
            ("produce tested", Item),
        ],
        ["faulty"] =
        [
            ("topics create faulty", ""),
            ("schemas register --subject faulty-value --file ~", ""),
            ("produce faulty", Lines(0, 20, static _ => Item)),
            ("produce faulty --raw", Lines(0, 10, static _ => Item)),
            ("produce faulty", Item),
        ],
        ["left-registry"] =
        [
            ("topics create left-registry", ""),
            ("schemas register --subject left-registry-value --file ~", ""),
            ("produce left-registry", Lines(0, 60, static _ => Item)),
            ("produce left-registry --raw", Lines(0, 30, static _ => Item)),
            ("produce left-registry", Item),
        ],
        ["labelled"] =
        [
            ("topics create labelled", ""),
            ("produce labelled", Item),
            ("schemas register --subject labelled-value --file ~", ""),
            ("produce labelled --input json", $$"""{"valueSchema":{"id":1},"value":{{Item}}}"""),
        ],
        ["dead-letters"] =
        [
            ("topics create dead-letters", ""),
            ("produce dead-letters --raw", $"a\nb\n\0\0\0\0\u0001{Item}"),
            ("produce dead-letters", "c"),
        ],

        // The keys a to l are where CRC-32 puts them.
        ["owned"] =
        [
            ("topics create owned --partitions 6", ""),
            ("produce owned --key eur-usd", "1.10"),
            ("produce owned --input json --keep-partitions",
                Lines(0, 12, static i => $$"""{"key":"{{(char)('a' + i)}}","value":"v","partition":{{"353002431314"[i]}}}""")),
            ("produce owned --key eur-usd", "1.20"),
        ],
        ["grown"] =
        [
            ("topics create grown --partitions 2", ""),
            ("produce grown --key-separator :", Lines(0, 40, User)),
            ("topics set grown partitions=3 --yes", ""),
            .. Enumerable.Range(8, 4).Select(static call => ("produce grown --key-separator :", Lines(5 * call, 5, User))),
        ],
        ["erased"] =
        [
            ("topics create erased --partitions 1", ""),
            ("produce erased --key ann", "a"),
            ("topics set erased partitions=6 --yes", ""),
            ("produce erased --key ann --null-marker NULL", "NULL"),
        ],
    };

    private static string Lines(int first, int count, Func<int, string> line) => string.Join('\n', Enumerable.Range(first, count).Select(line));

    private static string User(int number) => $"user-{number}:v";
}
