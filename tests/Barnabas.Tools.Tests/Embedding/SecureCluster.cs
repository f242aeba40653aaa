using Barnabas.Network.Serving;
using Barnabas.Testing;

namespace Barnabas.Tools.Tests.Embedding;

/// <summary>Our broker with TLS, SASL, ACLs and delegation tokens, the topic <c>orders</c> with a record, and a guest who has no rights.</summary>
public sealed class SecureCluster : IAsyncLifetime
{
    public const string Guest = "guest";

    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("barnabas-tools-");

    public KafkaCluster Kafka { get; private set; } = null!;

    /// <summary>The flags with which a tool connects as a user.</summary>
    public string As(string user = TestUser.Admin, string? password = null)
    {
        var properties = Kafka.ClientProperties(user);
        properties["sasl.password"] = password ?? properties["sasl.password"];
        string file = Path.Combine(_files.FullName, Path.GetRandomFileName());
        File.WriteAllLines(file, properties.Select(static pair => $"{pair.Key}={pair.Value.ReplaceLineEndings(@"\n")}"));
        return $"--bootstrap-server {Kafka.BootstrapServers} --command-config {file}";
    }

    public async ValueTask InitializeAsync()
    {
        Kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            SecurityProtocol = SecurityProtocol.SaslSsl,
            Users = [new(Guest)],
            Configuration = new Dictionary<string, string> { ["delegation.token.secret.key"] = "for tests" },
        });
        await Kafka.CreateTopicAsync("orders");
        await using var producer = Kafka.CreateProducer<string?, string>();
        await producer.SendAsync(new("orders", null, "a book"));
    }

    public async ValueTask DisposeAsync()
    {
        await Kafka.DisposeAsync();
        _files.Delete(recursive: true);
    }
}
