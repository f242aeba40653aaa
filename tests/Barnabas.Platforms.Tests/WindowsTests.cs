using Barnabas.Platforms.Tests.Systems;

namespace Barnabas.Platforms.Tests;

public sealed class WindowsTests : PlatformTests, IClassFixture<Wine>
{
    private static readonly string[] LeftOut =
    [
        // Wine 8 lacks the PBKDF2 of Windows that .NET calls, and cannot create the key of a certificate.
        "*.Scram_credentials_are_made_described_and_deleted",
        "*.Copy_needs_the_right_to_write_and_to_alter_the_settings",
        "*.A_table_needs_only_the_right_to_read_and_fails_at_its_start_without_it",

        // These skip themselves on Windows. Under Wine 8, an exception that leaves MethodInfo.Invoke soon crashes the runtime.
        "*.SystemSyncTests.*",
        "*.Lock_and_the_record_lock_of_apache_kafka_exclude_each_other_even_in_one_process",
        "*.Lock_that_cannot_be_opened_takes_only_its_directory_offline",
        "*.Start_deletes_the_link_of_a_deleted_log_but_not_its_target",
    ];

    private readonly Wine _wine;

    public WindowsTests(Wine wine)
        : base(wine) => _wine = wine;

    [Fact]
    public async Task Topic_that_differs_only_by_case_is_refused()
    {
        await using var topics = new Topics(await _wine.BrokerAsync());
        await topics.CreateAsync("Orders");
        await topics.WriteAsync("Orders", Topics.Records("first"));

        var outcome = (await topics.Admin.CreateTopicsAsync([new("orders", 1, 1)]))["orders"];

        Assert.False(outcome.IsSuccess);
        Assert.Contains("Orders", outcome.Error.Message);
        Assert.Equal(Topics.Records("first"), await topics.ReadAsync("Orders", 100));
    }

    [Fact]
    public async Task Batch_file_runs_its_tool_and_returns_the_exit_code()
    {
        var broker = await _wine.BrokerAsync();
        string[] create = ["--bootstrap-server", broker.Bootstrap, "--create", "--topic", "batch"];

        Assert.Contains("Created topic batch.", (await BatchAsync("kafka-topics.bat", create)).Succeeded().Out);
        Assert.Contains("already exists", (await BatchAsync("kafka-topics.bat", create)).Failed().All);
    }

    [Fact]
    public async Task Daemon_serves_the_console_and_stops_cleanly()
    {
        string executable = await _wine.ExecutableAsync();
        int httpPort = Ports.Next();
        await using var daemon = new BrokerProcess(BrokerKind.Barnabas, null, ("barnabas.http.listener", $"127.0.0.1:{httpPort}"));
        string configuration = Wine.PathOf(daemon.WriteConfiguration());

        await _wine.DetachAsync([executable, "server", "start", "--daemon", configuration]);
        await Poll.UntilAsync("the daemon answers", Platform.Bound, () => BrokerProbe.AnswersAsync(daemon.Port));
        await WebConsole.AssertServesAsync(daemon, httpPort);
        (await _wine.RunAsync(executable, ["server", "stop", configuration])).Succeeded();

        Assert.False(await BrokerProbe.AnswersAsync(daemon.Port));
        Assert.True(File.Exists(Path.Combine(daemon.DataDirectory, ".kafka_cleanshutdown")));
    }

    /// <summary>At the sizes of the first tier.</summary>
    [Theory]
    [InlineData("Barnabas.Storage.Tests")]
    [InlineData("Barnabas.Client.Tests")]
    [InlineData("Barnabas.Client.Integration.Tests")]
    public async Task Tests_pass(string project)
    {
        Storm.Require();
        // Tests find their data by looking for the repository around them.
        var output = Directory.CreateDirectory(Path.Combine(Repository.Root, "artifacts", "platforms", $"{project}-{Guid.NewGuid():N}"));
        try
        {
            string tests = await _wine.PublishAsync(project, output.FullName);
            var filter = LeftOut.SelectMany(static method => new[] { "-method-", method });
            string[] command = ["--unset=BARNABAS_ALL", "--unset=BARNABAS_STORM", .. _wine.Command(tests), "-noColor", "-noLogo", .. filter];
            var result = await Tool.RunAsync("env", command, bound: TimeSpan.FromMinutes(25));

            TestContext.Current.TestOutputHelper?.WriteLine(result.Out);
            Assert.Matches(@"Total: [1-9]\d*, Errors: 0, Failed: 0,", result.Succeeded().Out);
        }
        finally
        {
            output.Delete(recursive: true);
        }
    }

    private async Task<ToolResult> BatchAsync(string name, string[] arguments) =>
        await _wine.RunAsync("cmd", ["/c", "call", Wine.PathOf(Path.Combine(await _wine.InstallAsync(), "bin", "windows", name)), .. arguments]);
}
