namespace Barnabas.Platforms.Tests;

/// <summary>A user who may not write to the home directory, which is also the working directory.</summary>
public sealed class ReadOnlyHomeTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("server start", "choose a directory that this user may write in log.dirs")]
    [InlineData("server start --daemon", "set LOG_DIR")]
    [InlineData("cluster start", "--directory")]
    public async Task A_refused_start_names_the_remedy(string arguments, string remedy)
    {
        string[] port = arguments.StartsWith("server", StringComparison.Ordinal)
            ? ["--override", $"listeners=PLAINTEXT://localhost:{Ports.Next()}", "--override", $"barnabas.http.listener=127.0.0.1:{Ports.Next()}"]
            : ["--first-port", $"{Ports.Next()}", "--nodes", "1"];
        string[] command = await CommandAsync();

        ToolResult result = await Tool.RunAsync(command[0], [.. command[1..], .. arguments.Split(' '), .. port]);

        Assert.Contains(remedy, result.Failed().Error);
    }

    [Fact]
    public async Task A_broker_with_its_data_elsewhere_stores_records()
    {
        await using var broker = new BrokerProcess(BrokerKind.Barnabas) { Command = await CommandAsync(), HasConfigurationFile = false };
        broker.Set("barnabas.http.listener", $"127.0.0.1:{Ports.Next()}");
        await broker.StartAsync();
        await using var topics = new Topics(broker);

        await topics.CreateAsync("orders");
        await topics.WriteAsync("orders", Topics.Records("order"));

        Assert.Equal(Topics.Records("order"), await topics.ReadAsync("orders", 100));
    }

    private async Task<string[]> CommandAsync()
    {
        string home = _files.Combine("home");
        (await Tool.RunAsync("mkdir", ["--mode=555", home])).Succeeded();

        // Root may write everywhere, unless it gives up this capability.
        string[] asUser = Environment.IsPrivilegedProcess ? ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-all"] : [];
        return [.. asUser, "env", $"--chdir={home}", "--unset=XDG_DATA_HOME", "--unset=LOG_DIR", $"HOME={home}", BrokerProcess.Executable()];
    }
}
