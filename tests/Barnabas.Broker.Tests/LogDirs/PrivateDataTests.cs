using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;

namespace Barnabas.Broker.Tests.LogDirs;

/// <summary>An embedded broker, which has only the umask of its host.</summary>
public sealed class PrivateDataTests : IDisposable
{
    private readonly TemporaryDirectory _machine = new();

    public void Dispose() => _machine.Dispose();

    [Fact]
    public async Task New_files_have_no_rights_for_others()
    {
        await RunAsync(createsTopic: true);

        Assert.Empty(Rights.GivenToOthers(_machine.Path));
    }

    [Fact]
    public async Task Start_hides_existing_records_and_leaves_everything_else()
    {
        await RunAsync(createsTopic: true);
        string data = _machine.Combine("disk", "data");
        TemporaryDirectory.Copy(Path.Combine(data, "salaries-0"), Path.Combine(data, $"old-0.{Guid.Empty:N}-stray"));
        string foreign = Path.Combine(Directory.CreateDirectory(Path.Combine(data, "website")).FullName, "index.html");
        await File.WriteAllTextAsync(foreign, "");
        Rights.OpenToOthers(_machine.Path);
        UnixFileMode before = Rights.Of(Path.Combine(data, "salaries-0"));

        await RunAsync(createsTopic: false);

        string[] readable = Rights.ReadableByOthers(_machine.Path);
        Assert.DoesNotContain(readable, static path => Path.GetExtension(path) is ".log" or ".checkpoint");
        Assert.Contains(foreign, readable);
        Assert.Equal(before & ~(UnixFileMode.OtherRead | UnixFileMode.OtherExecute), Rights.Of(Path.Combine(data, "salaries-0")));
    }

    private async Task RunAsync(bool createsTopic)
    {
        var configuration = BrokerConfiguration.Parse(new Dictionary<string, string>
        {
            ["node.id"] = "1",
            ["listeners"] = "PLAINTEXT://127.0.0.1:0",
            ["log.dirs"] = _machine.Combine("disk", "data"),
            ["metadata.log.dir"] = _machine.Combine("metadata"),
        });
        await using var broker = await KafkaBroker.StartAsync(new BrokerOptions { Configuration = configuration });
        if (createsTopic)
        {
            await using var admin = new AdminClient(new AdminOptions { BootstrapServers = $"127.0.0.1:{broker.Listeners[0].Port}" });
            await admin.CreateTopicsAsync([new NewTopic("salaries", 1, 1)]);
            await Wait.UntilAsync(() => Task.FromResult(Directory.Exists(_machine.Combine("disk", "data", "salaries-0"))));
        }

        await broker.StopAsync();
    }
}
