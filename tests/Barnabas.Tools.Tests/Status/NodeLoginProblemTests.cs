using Barnabas.Client.Administration.Security;
using Barnabas.Testing;

namespace Barnabas.Tools.Tests.Status;

public sealed class NodeLoginProblemTests
{
    private const string Password = "node-secret";

    [Fact]
    public async Task Brokers_whose_user_is_deleted_or_has_another_password_are_reported_until_it_is_stored_again()
    {
        Dictionary<string, string> settings = new()
        {
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,BROKERS:SASL_PLAINTEXT,CONTROLLERS:PLAINTEXT",
            ["sasl.enabled.mechanisms"] = "SCRAM-SHA-512",
            ["sasl.mechanism.inter.broker.protocol"] = "SCRAM-SHA-512",
            ["listener.name.brokers.scram-sha-512.sasl.jaas.config"] =
                $"org.apache.kafka.common.security.scram.ScramLoginModule required username=node password=\"{Password}\";",
        };
        await using var cluster = await KafkaCluster.StartAsync(
            new KafkaClusterOptions { Brokers = 2, InMemoryDisk = true, Configuration = settings });
        var person = new OnCall(cluster.BootstrapServers);
        await AlterAsync(ScramAlteration.Upsert("node", ScramMechanism.Sha512, Password));
        await person.SeesNoProblemAsync();

        await AlterAsync(ScramAlteration.Delete("node", ScramMechanism.Sha512));
        await person.SeesAmongOthersAsync("node-login-invalid", "no credential for SCRAM-SHA-512");
        Assert.Equal(1, (await person.TryAsync("cluster status --wait 1s")).ExitCode);

        await AlterAsync(ScramAlteration.Upsert("node", ScramMechanism.Sha512, "another"));
        var changed = await person.SeesAmongOthersAsync("node-login-invalid", "another password");
        Assert.Contains("node-login-invalid", await person.RunAsync("cluster status --wait 30s"));
        Assert.DoesNotContain(Password, $"{changed}");

        await AlterAsync(ScramAlteration.Upsert("node", ScramMechanism.Sha512, Password));
        await person.SeesNoProblemAsync();

        async Task AlterAsync(ScramAlteration alteration) =>
            (await cluster.Admin.AlterUserScramCredentialsAsync([alteration])).EnsureSuccess();
    }
}
