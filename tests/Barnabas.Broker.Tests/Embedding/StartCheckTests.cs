using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Tests.Listeners;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;

namespace Barnabas.Broker.Tests.Embedding;

public sealed class StartCheckTests : IDisposable
{
    private const string Tls = "listeners=PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0";
    private const string Cluster = "process.roles=broker controller.quorum.voters=2@127.0.0.1:1";

    private readonly TemporaryDirectory _folder = new();
    private readonly StoreFiles _files = new();

    public void Dispose()
    {
        _folder.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData(Tls, "no certificate")]
    [InlineData($"{Tls} ssl.keystore.location=/no/such.jks", "ssl.keystore.location")]
    [InlineData($"{Tls} ssl.keystore.location=STORE ssl.provider=BCJSSE", "ssl.provider")]
    [InlineData($"{Tls} ssl.keystore.location=STORE ssl.principal.mapping.rules=RULE:a", "ssl.principal.mapping.rules")]
    [InlineData("authorizer.class.name=kafka.security.authorizer.AclAuthorizer super.users=admin", "super.users")]
    [InlineData($"{Cluster} controller.listener.names=C", "is not formatted")]
    [InlineData($"{Cluster} controller.listener.names=SASL_PLAINTEXT sasl.mechanism.controller.protocol=PLAIN", "username")]
    [InlineData("zookeeper.connect=127.0.0.1:1 node.id= broker.id.generation.enable=false", "Set broker.id")]
    public async Task Check_and_start_refuse_in_the_same_words(string settings, string words)
    {
        BrokerOptions options = OptionsOf(settings.Replace("STORE", NewStore("node.pem")).Split(' '));

        Assert.Contains(words, (await Assert.ThrowsAnyAsync<Exception>(new StartCheck(options).RunAsync)).Message);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
        Exception refusal = await Assert.ThrowsAnyAsync<Exception>(() => CheckedStart.StartAsync(options));
        Assert.True(refusal is BrokerStartException or ConfigurationException, refusal.ToString());
    }

    [Fact]
    public async Task Check_writes_nothing_where_a_start_would()
    {
        string meta = Path.Combine(Directory.CreateDirectory(_folder.Combine("a")).FullName, "meta.properties");
        await File.WriteAllTextAsync(meta, "version=1\nnode.id=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\n");

        await new StartCheck(OptionsOf()).RunAsync();

        Assert.Equal([_folder.Combine("a"), meta], Directory.GetFileSystemEntries(_folder.Path, "*", SearchOption.AllDirectories));
        Assert.DoesNotContain("directory.id", await File.ReadAllTextAsync(meta));
    }

    [Fact]
    public async Task Store_of_a_dynamic_setting_counts_instead_of_that_in_the_file()
    {
        string first = NewStore("first.pem"), next = NewStore("next.pem");
        BrokerOptions options = OptionsOf(Tls, $"ssl.keystore.location={first}");
        await using (KafkaBroker node = await CheckedStart.StartAsync(options))
        {
            await using var admin = new AdminClient(new AdminOptions { BootstrapServers = $"127.0.0.1:{node.Listeners[0].Port}" });
            (await admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
            {
                [ConfigResource.Broker(1)] = [ConfigAlteration.Set("listener.name.ssl.ssl.keystore.location", next)],
            })).EnsureSuccess();
            File.Delete(first);

            await new StartCheck(options).RunAsync();
        }

        NewStore("first.pem");
        File.Delete(next);
        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => CheckedStart.StartAsync(options with { Seed = 1 }));
        Assert.Contains("listener.name.ssl.ssl.keystore.location", refusal.Message);
    }

    private string NewStore(string name) => _files.Write(name, _files.Authority.Issue("broker", "127.0.0.1"));

    private BrokerOptions OptionsOf(params string[] settings)
    {
        Dictionary<string, string> properties = new()
        {
            ["node.id"] = "1",
            ["listeners"] = "PLAINTEXT://127.0.0.1:0",
            ["log.dirs"] = $"{_folder.Combine("a")},{_folder.Combine("b")}",
        };
        PropertiesReader.Override(properties, settings);
        return new BrokerOptions { Configuration = BrokerConfiguration.Parse(properties.Where(static pair => pair.Value != "").ToDictionary()) };
    }
}
