using static Barnabas.Interop.Tests.Sasl.KeyDistributionCenter;

namespace Barnabas.Interop.Tests.Sasl;

/// <summary>
/// The default realm decides about the rule DEFAULT and about principals without a realm. It holds for a whole process, so each test starts its own broker.
/// </summary>
public sealed class DefaultRealmTests
{
    [Fact]
    public async Task A_principal_without_a_realm_is_in_that_of_krb5_conf() => (await LogInAsync("kafka/localhost", "")).Tool.Succeeded();

    [Fact]
    public async Task DEFAULT_refuses_the_realm_of_the_broker_if_another_is_the_default()
    {
        var (tool, log) = await LogInAsync($"kafka/localhost@{Realm}", "-Djava.security.krb5.realm=OTHER.TEST");

        Assert.Contains($"gives alice@{Realm} a user name", tool.Failed().All);
        Assert.Contains("only users of the default realm OTHER.TEST", log);
    }

    private static async Task<(ToolResult Tool, string Log)> LogInAsync(string brokerPrincipal, string options)
    {
        SaslBroker.RequireKerberos();
        using var temporary = new TemporaryDirectory();
        string directory = temporary.Path;
        using KeyDistributionCenter kdc = new(directory);
        await kdc.StartAsync();
        return await LogInAsync(kdc, brokerPrincipal, options);
    }

    private static async Task<(ToolResult Tool, string Log)> LogInAsync(KeyDistributionCenter kdc, string brokerPrincipal, string options)
    {
        await using BrokerProcess broker = new(BrokerKind.Barnabas)
        {
            Command = ["env", $"KAFKA_OPTS=-Djava.security.krb5.conf={kdc.Configuration} {options}", BrokerProcess.Executable()],
        };
        int port = Ports.Next();
        broker.Set("listeners", $"PLAINTEXT://{broker.Bootstrap},SASL_PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{broker.ControllerPort}");
        broker.Set("advertised.listeners", $"PLAINTEXT://{broker.Bootstrap},SASL_PLAINTEXT://localhost:{port}");
        broker.Set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT");
        broker.Set("listener.name.sasl_plaintext.gssapi.sasl.jaas.config", Entry(kdc.BrokerKeytab, brokerPrincipal));
        await broker.StartAsync();

        string file = Path.Combine(broker.Directory, "alice.properties");
        File.WriteAllLines(
            file, ["security.protocol=SASL_PLAINTEXT", "sasl.kerberos.service.name=kafka", $"sasl.jaas.config={Entry(kdc.UserKeytab, "alice")}"]);
        string[] arguments = ["topics", "--list", "--bootstrap-server", $"localhost:{port}", "--command-config", file];
        return (await Tool.RunAsync(BrokerProcess.Executable(), arguments, environment: kdc.Environment), broker.Log);
    }

    private static string Entry(string keytab, string principal) => $"{SaslBroker.Kerberos} useKeyTab=true keyTab=\"{keytab}\" principal=\"{principal}\";";
}
