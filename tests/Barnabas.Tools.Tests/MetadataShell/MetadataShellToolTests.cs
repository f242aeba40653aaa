using Barnabas.Metadata.Images;
using Barnabas.Tools.MetadataShell;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.MetadataShell;

[Collection(SharedCluster.Name)]
public sealed class MetadataShellToolTests(ToolsCluster cluster) : IDisposable
{
    private const string Tool = "metadata-shell";
    private const string FirstSegment = "00000000000000000000.log";

    private static readonly string Files = Path.Combine(SampleSegments.Folder, "__cluster_metadata-0");
    private static readonly string Everything = Path.Combine(Files, "everything.checkpoint");

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-shell-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public Task A_session_prints_what_apaches_shell_prints() => Comparison.SameAsync(
        Files, "metadata-shell-session", Tool, "-s {directory}/everything.checkpoint", input: """
        ls
        ls /local
        cd image
        tree acls clientQuotas cluster delegationToken features producerIds provenance topics configs/{BROKER,CLIENT*,GROUP*,TOPIC*}
        find . nothing
        cat features/finalized_share.version features nothing provenance/below
        tree nothing
        ls provenance cluster/* nothing
        ls scram/*
        ls scram/SCRAM-SHA-256
        cd topics/byName/./orders/../../byName//
        pwd
        cat order?/name orders.*/id *{ts,eu}/name o{r{d}}ers o{rders "ord\\ers*/name"
        find p*
        cd pay*
        pwd
        cd name
        cd nothing
        cd a b
        ls -l
        ls -- -l
        ls "no such" 'file' i\d 'unclosed
        cd ../../../../..
        pwd
        pwd
         pwd
        cd /image/clientQuotas
        cat user(alice)/* clientId(app)*/*
        cd
        ls /

        cat
        c
        ca x
        grep x
        man
        man grep
        history 2
        history -1
        history
        exit
        pwd

        """);

    [Theory]
    [InlineData("log", $"--snapshot {{directory}}/{FirstSegment} tree /image")]
    [InlineData("interactive-only", "--snapshot {directory}/bootstrap.checkpoint pwd")]
    public Task A_single_command_prints_what_apaches_shell_prints(string name, string arguments) =>
        Comparison.SameAsync(Files, $"metadata-shell-{name}", Tool, arguments);

    [Fact]
    public async Task Secrets_are_hidden_unless_they_are_asked_for()
    {
        string[] cat = ["cat", "/image/configs/BROKER*/*", "/image/scram/*/*"];

        Assert.Equal(
            [
                "1", "[hidden]", "[hidden]", "https://[hidden]@idp.example/keys",
                "ScramCredentialData(salt=[hidden], storedKey=[hidden], serverKey=[hidden], iterations=4096)",
            ],
            (await RunAsync(Everything, cat)).Succeeded().Lines);
        // As Apache Kafka 4.4 prints them.
        Assert.Equal(
            [
                "1", "hunter2", "plugin-secret", "https://ann:url-secret@idp.example/keys",
                "ScramCredentialData(salt=ab0102, storedKey=0304cd, serverKey=05ef06, iterations=4096)",
            ],
            (await RunAsync(Everything, ["--show-secrets", .. cat])).Succeeded().Lines);
    }

    [Fact]
    public async Task Help_and_manuals_explain_the_commands()
    {
        string text = (await OurTool.RunAsync(Tool, ["-s", Everything], "help\nman cd\ncat -h\n")).Succeeded().Out;
        Assert.All("cat cd exit find help history ls man pwd tree".Split(' '), command => Assert.Matches($@"(?m)^(>> )?{command} .* [A-Z].*\.$", text));
        Assert.Contains("usage: cd [path]\n", text);
        Assert.Contains("usage: cat path [path ...]\n", text);
    }

    [Fact]
    public async Task At_a_terminal_ls_fills_columns() => Assert.Contains(
        """
        >> acls          cluster  delegationToken  producerIds  scram
        clientQuotas  configs  features         provenance   topics

        """,
        (await OurTool.RunAsync(Tool, ["-s", Everything], "ls image\n", isTerminal: true)).Succeeded().Out);

    [Theory]
    [InlineData(null, "clientId(app)_user(<default>)")]
    [InlineData("<default>", @"clientId(app)_user(\<default>)")]
    public void A_default_quota_has_a_name_of_its_own(string? user, string name) =>
        Assert.Equal(name, ImageTexts.NameOf(new ClientQuotaEntity([new("user", user), new("client-id", "app")])));

    [Fact]
    public async Task The_directory_of_a_running_node_is_refused_but_a_copy_opens()
    {
        string log = Path.Combine(cluster.LogDirectory, "__cluster_metadata-0", FirstSegment);
        Assert.StartsWith("Unable to lock ", (await RunAsync(log, "ls")).Failed().Error);

        string copy = Path.Combine(Directory.CreateDirectory(Path.Combine(_directory, "copy")).FullName, FirstSegment);
        File.Copy(log, copy);
        Assert.Equal(["0", "1", "2", "id", "name"], (await RunAsync(copy, "ls", "/image/topics/byName/orders")).Succeeded().Lines);
        Assert.False(File.Exists(Path.Combine(_directory, ".lock")));
    }

    [Fact]
    public void The_lock_is_held_until_it_is_released_and_its_file_stays()
    {
        string file = Path.Combine(_directory, "__cluster_metadata-0", FirstSegment);
        string path = Path.Combine(_directory, ".lock");
        File.WriteAllBytes(path, []);
        using (DirectoryLock.TakeFor(file))
        {
            Assert.Throws<Tools.Running.ToolException>(() => DirectoryLock.TakeFor(file));
        }

        using var again = DirectoryLock.TakeFor(file);
        Assert.NotNull(again);
    }

    [Fact]
    public async Task A_damaged_file_is_refused_and_a_truncated_one_gets_a_warning()
    {
        string file = Path.Combine(_directory, "broken.checkpoint");
        byte[] bytes = await File.ReadAllBytesAsync(Everything);
        Assert.Contains("cannot be read", (await RunAsync(file, "ls")).Failed().Error);

        await File.WriteAllBytesAsync(file, []);
        Assert.Contains("holds no metadata", (await RunAsync(file, "ls")).Failed().Error);

        await File.WriteAllBytesAsync(file, bytes[..^1]);
        Assert.Contains("is incomplete", (await RunAsync(file, "ls")).Succeeded().Error);

        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(file, bytes);
        Assert.Contains("wrong CRC", (await RunAsync(file, "ls")).Failed().Error);

        Assert.Contains("cannot be loaded as a", (await RunAsync(Path.Combine(Files, "..", "orders-0", FirstSegment), "ls")).Failed().Error);
    }

    [Theory]
    [InlineData("ls -l", "There is no flag '-l'.")]
    [InlineData("ls --output json", "The shell prints only text")]
    public async Task A_wrong_flag_is_refused(string arguments, string sentence) =>
        Assert.StartsWith(sentence, (await RunAsync(Everything, OurTool.Words(arguments))).Failed().Error);

    private static Task<ToolResult> RunAsync(string file, params string[] arguments) => OurTool.RunAsync(Tool, ["--snapshot", file, .. arguments]);
}
