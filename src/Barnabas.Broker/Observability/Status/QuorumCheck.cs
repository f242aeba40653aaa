using Barnabas.Broker.Checks;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Modes;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Broker.Status;

/// <summary>Reports this node's view of the quorum and, on the leader, voters that are missing. Thread-safe.</summary>
internal sealed class QuorumCheck(BrokerOptions options, QuorumMetadata metadata)
{
    public void Run(Inspection inspection)
    {
        List<int> voters = [.. metadata.Voters.Keys.Order()];
        inspection.Figures.Voters = voters;
        inspection.Figures.LeaderId = metadata.Quorum.Leader.LeaderId;

        // Static voters cannot be missing.
        int listed = metadata.Quorum.KRaftVersion == 0 ? 0 : options.Configuration.QuorumBootstrapServers.Distinct().Count();
        int expected = options.HasManagedQuorum ? options.MinVoters : listed;
        if (inspection.Figures.LeaderId == inspection.NodeId && voters.Count < expected)
        {
            string fix = options.HasManagedQuorum
                ? "Find out with `kubectl get pods` why the other controllers do not start. They join by themselves."
                : "Start the other controllers, and run `barnabas metadata-quorum --bootstrap-server HOST:PORT --command-config "
                    + "server.properties add-controller` on each. Remove retired controllers, and second addresses of "
                    + "the same controller, from controller.quorum.bootstrap.servers.";
            string text = $"The quorum has {Wording.Count(voters.Count, "voter")}, but {expected} controllers are configured.";
            inspection.Report(ProblemKind.VotersMissing.Of(text, fix));
        }
    }
}
