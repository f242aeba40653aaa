using System.Text.RegularExpressions;
using Barnabas.Differential.Tests.Access;

namespace Barnabas.Interop.Tests.Differential;

/// <summary>Apache Kafka's tools, run as each of the main users, end alike on both brokers: with the same exit code, the same exceptions, and the same findings.</summary>
[Collection<SecuredCollection>]
public sealed partial class ApacheToolsTests(ApacheSecuredFixture apache, SecuredFixture ours, SharedTools tools) : IClassFixture<SecuredFixture>, IClassFixture<SharedTools>
{
    /// <summary>In this order. OWN stands for a name that only this user's run has.</summary>
    private static readonly (string Tool, string Arguments, string Finding)[] s_commands =
    [
        ("topics", "--create --topic OWN", "Created topic"),
        ("topics", "--list", Known.Topic),
        ("topics", $"--describe --topic {Known.Topic}", "PartitionCount: 2"),
        ("console-producer", "--topic OWN --sync", ""),
        ("console-consumer", "--topic OWN --group OWN --from-beginning --max-messages 1 --command-property fetch.max.wait.ms=10", "payload"),
        ("consumer-groups", $"--describe --group {Known.Group}", Known.Topic),
        ("configs", "--alter --topic OWN --add-config retention.ms=86400000", "Completed updating"),
        ("configs", "--alter --user OWN --add-config SCRAM-SHA-256=[password=tool-secret]", "Completed updating"),
        ("configs", "--describe --user OWN", "SCRAM-SHA-256=iterations=4096"),
        ("acls", "--add --allow-principal User:OWN --producer --topic OWN", "Adding ACLs"),
        ("acls", "--list --topic OWN", "operation=WRITE"),
        ("transactions", "list", Known.Transaction),
        ("delegation-tokens", "--describe --owner-principal User:super", "[User:allowed]"),
        ("topics", "--delete --topic OWN", ""),
    ];

    public static TheoryData<string> Users => [.. Account.Main.Select(static account => account.Name)];

    [Theory]
    [MemberData(nameof(Users))]
    public async Task Tools_end_alike(string user)
    {
        Storm.Require();
        SecuredNode[] nodes = [await apache.StartAsync(), await ours.StartAsync()];
        using var directory = new TemporaryDirectory();
        var account = Account.Named(user);
        string properties = Path.Combine(directory.Path, $"{user}.properties");
        await File.WriteAllTextAsync(properties, account.IsAnonymous ? "" : $"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={account.Login};\n");
        bool hasRights = account == Account.Super || account == Account.Allowed;
        foreach (var (tool, arguments, finding) in s_commands)
        {
            List<(int ExitCode, string Exceptions, bool Finds)> ends = [];
            string said = "";
            foreach (SecuredNode node in nodes)
            {
                var result = await tools.RunAsync(
                    tool, $"--bootstrap-server 127.0.0.1:{node.PortOf(account)} --command-config {properties} {arguments.Replace("OWN", $"tools-{user}")}", "payload\n");
                var exceptions = KafkaException().Matches(result.All).Select(static match => match.Value).Distinct().Order();
                ends.Add((result.ExitCode, string.Join(' ', exceptions), result.Out.Contains(finding, StringComparison.Ordinal)));
                said += $"\n{(node.Node.IsApache ? "Apache Kafka" : "Barnabas")}: {ends[^1]}\n{result.All}";
                await (hasRights ? node.Admin.SettleAsync() : Task.CompletedTask);
            }

            Assert.True(ends[0] == ends[1] && hasRights == (ends[1] == (0, "", true)), $"{tool} {arguments}{said}");
        }
    }

    [GeneratedRegex(@"(?<=org\.apache\.kafka\.common\.errors\.)\w+")]
    private static partial Regex KafkaException();
}
