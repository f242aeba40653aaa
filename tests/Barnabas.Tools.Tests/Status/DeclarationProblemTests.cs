using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.Kubernetes;
using Barnabas.Testing;

namespace Barnabas.Tools.Tests.Status;

public sealed class DeclarationProblemTests
{
    [Fact]
    public async Task A_refused_declaration_is_reported_until_an_upgrade_corrects_it()
    {
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        await using var admin = cluster.CreateAdmin();
        using var root = new TemporaryDirectory();
        var files = new PodFiles(root.Path);
        Directory.CreateDirectory(Path.GetDirectoryName(files.ReleaseFile)!);
        var loop = new DeclarationLoop(cluster.Broker, 1, files, new BrokerOptions { Configuration = cluster.Broker.Monitor.Configuration });
        cluster.Broker.Checks.AddInstant("the declarations", loop.Check);
        var person = new OnCall(cluster.BootstrapServers);

        await UpgradeAsync(retention: "soon");
        await person.SeesAmongOthersAsync("declarations-not-applied", "The topic orders");
        await UpgradeAsync(retention: "60000");
        await person.SeesNoProblemAsync();

        // The test applies the release itself, because the loop would first look for the other pods.
        async Task UpgradeAsync(string retention)
        {
            string text = $$"""
                {"name": "kafka", "namespace": "shop", "clusterDomain": "invalid", "clusterId": "x", "controllers": 1, "auth": false,
                 "topics": [{"name": "orders", "config": {"retention.ms": "{{retention}}"} }]}
                """;
            await File.WriteAllTextAsync(files.ReleaseFile, text);
            string hash = Release.HashOf(files.ReadReleaseText());
            var attempt = new Declarations(admin, cluster.Broker.Image, Release.Parse(text), CancellationToken.None) { Tell = static _ => { } };
            await attempt.ApplyAsync(hash, null, []);
            await Wait.UntilAsync(() => Task.FromResult(AppliedDeclarations.Read(Declarations.ClusterSettingsOf(cluster.Broker.Image)).Hash == hash));
            await loop.StepAsync(CancellationToken.None);
        }
    }
}
