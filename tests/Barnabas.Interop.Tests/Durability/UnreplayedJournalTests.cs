using System.Security.Cryptography;
using Barnabas.Interop.Tests.Brokers;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>Other software refuses the directory of a killed node until its journal is replayed.</summary>
public sealed class UnreplayedJournalTests
{
    private const string Topic = "orders";

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData(BrokerKind.Apache, false)]
    [InlineData(BrokerKind.Apache44, true)]
    public async Task Apache_Kafka_waits_for_the_replay(BrokerKind kind, bool losesPower)
    {
        ApacheKafka.Require(kind.Version());
        await HandOverAsync(kind, command: null, losesPower);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_last_release_waits_for_the_replay(bool losesPower) =>
        await HandOverAsync(BrokerKind.Barnabas, [await Release.Last.BuildAsync()], losesPower);

    [Fact]
    public async Task Root_does_not_replay_the_journal_of_another_user()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "Only root can change the owner of a file.");
        await using BrokerProcess node = await BrokerProcess.StartAsync(BrokerKind.Barnabas);
        await TopicAdmin.CreateAsync(node.Port, Topic, 1);
        await WriteAsync(node, "first");
        await node.KillAsync();
        (await Tool.RunAsync("chown", ["-R", "4321", node.DataDirectory])).Succeeded();
        string[] before = Describe(node.DataDirectory);

        ToolResult result = await Tool.RunAsync(BrokerProcess.Executable(), ["storage", "replay-journal", "-c", node.WriteConfiguration()]);

        Assert.Contains("sudo -u '#4321'", result.Failed().Error);
        Assert.Equal(before, Describe(node.DataDirectory));
    }

    private static async Task HandOverAsync(BrokerKind kind, string[]? command, bool losesPower)
    {
        await using BrokerProcess node = await BrokerProcess.StartAsync(BrokerKind.Barnabas, BrokerProcess.ShortSessions);
        await TopicAdmin.CreateAsync(node.Port, Topic, 1);
        await WriteAsync(node, "first");
        string log = node.PartitionDirectory(Topic, 0);
        var segment = new FileInfo(Assert.Single(Directory.GetFiles(log, "*.log")));
        long synced = segment.Length;
        await WriteAsync(node, "second");
        await WriteAsync(node, "third");
        await node.KillAsync();
        if (losesPower)
        {
            using FileStream file = segment.OpenWrite();
            file.SetLength(synced);
        }

        string[] before = Describe(node.DataDirectory);
        (node.Kind, node.Command) = (kind, command);
        await Assert.ThrowsAsync<InvalidOperationException>(node.StartAsync);
        await Poll.UntilAsync("the refusal names the command", Bound, () => node.Log.Contains("'1 after barnabas storage replay-journal'"));
        Assert.Equal(before, Describe(node.DataDirectory));

        await node.ReplayJournalAsync();
        Assert.NotEmpty(Directory.GetFiles(log, "*.journal-*"));
        await node.StartAsync();
        await WriteAsync(node, "other");
        Assert.Equal(["first", "second", "third", "other"], await ReadAsync(node));

        // The other software has appended to a segment that still has its note.
        await node.StopAsync();
        (node.Kind, node.Command) = (BrokerKind.Barnabas, null);
        await node.StartAsync();
        await WriteAsync(node, "back");
        await node.KillAsync();
        await node.StartAsync();
        Assert.Equal(["first", "second", "third", "other", "back"], await ReadAsync(node));
    }

    private static async Task WriteAsync(BrokerProcess node, string value) =>
        (await Tool.KcatAsync(node.Bootstrap, $"-P -t {Topic} -p 0 -X enable.idempotence=true", $"{value}\n")).Succeeded();

    private static async Task<string[]> ReadAsync(BrokerProcess node) =>
        (await Tool.KcatAsync(node.Bootstrap, $"-C -t {Topic} -p 0 -o beginning -e -q")).Succeeded().Lines;

    private static string[] Describe(string directory) =>
    [
        .. from path in Directory.GetFileSystemEntries(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
           select File.Exists(path) ? $"{path} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}" : path,
    ];
}
