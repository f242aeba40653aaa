using System.CommandLine;
using System.Security.Cryptography;
using Barnabas.Cli.Storage;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.SecureClusters;

/// <summary><c>barnabas cluster init</c>.</summary>
internal sealed class InitClusterTool(ClusterTool cluster) : SecureClusterTool(cluster)
{
    internal override string Name => "init";

    internal override string Summary => "Writes a folder for each node of a new cluster with TLS, logins and ACLs.";

    internal override string[] Examples =>
        ["prod --hosts kafka-1,kafka-2,kafka-3", "trial --hosts localhost:19092,localhost:29092,localhost:39092"];

    internal override IEnumerable<Option> Options => [Hosts];

    private Option<string?> Hosts { get; } = Flags.Text(
        "--hosts", "a,b,c", "Three or more machines, as clients and nodes reach them. Each takes four ports, from 9092 or from host:port.");

    protected override void Write(Invocation run, ClusterDirectory directory)
    {
        NodeHost[] hosts = NodeHost.ParseAll(run.Require(Hosts));
        if (hosts.Length < ClusterPlan.Controllers)
        {
            throw new UsageException("Three replicas need at least three nodes, as in --hosts kafka-1,kafka-2,kafka-3.");
        }

        var plan = new ClusterPlan(KafkaUuid.ToText(KafkaUuid.Create(run.Context.Random)), NewSecret(), hosts);
        var authority = Authority.Create(plan.Id, run.Context.Time.GetUtcNow());
        string password = NewSecret();
        var administrator = ScramArgument.Parse($"{ClusterPlan.Mechanism}=[name={ClusterPlan.Administrator},password={password}]");
        NewFiles.AllOrNone(files =>
        {
            files.AddFolder(directory.Root);
            files.Add(directory.Root, ".gitignore", "# This folder holds keys and passwords.\n*\n");
            files.Add(directory.Root, ClusterDirectory.ProfileName, plan.Profile(password, authority));
            directory.AddAuthority(files, plan, authority);
            foreach (int node in plan.Nodes)
            {
                directory.AddHost(files, plan, node);
                directory.AddNode(files, plan, authority, node, run.Context, administrator);
            }
        });

        string profile = Path.Combine(directory.Root, ClusterDirectory.ProfileName);
        string[] advice =
        [
            "Move each folder to its machine, and start it there, for example:",
            $"  {StartOf(1)}",
            UnderSystemd,
            "Then save the administrator's profile:",
            $"  barnabas profile add admin --command-config \"{profile}\"",
            "  barnabas profile use admin",
            "",
            $"The console will be at https://{hosts[0].Name}:{hosts[0].HttpPort}, with the login in that file.",
            $"Keep {directory.AuthorityFolder} safe: its key gives full access to the cluster.",
        ];
        Show(run, plan, plan.Nodes, directory.FolderOf, advice);
    }

    private static string NewSecret() => RandomNumberGenerator.GetHexString(32, lowercase: true);
}
