using Barnabas.Broker.Modes;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Metadata.Status;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Raft.Consensus;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Status;

/// <summary>Fetches the reports of the voters that are not brokers, because clients cannot reach those. Thread-safe.</summary>
internal sealed class ControllerReports : IAsyncDisposable
{
    private readonly QuorumMetadata _metadata;
    private readonly QuorumLinks _links;

    public ControllerReports(NodeContext node, NodeLinks links, QuorumMetadata metadata)
    {
        _metadata = metadata;
        string listener = node.Configuration.ControllerListenerNames is [var name, ..] ? name : node.Configuration.InterBrokerListenerName;
        var options = links.To(listener, $"broker-{node.Id}-status", node.Logging.CreateLogger<StatusPart>()) with
        {
            FailureLevel = LogLevel.Debug,
            Connection = links.Connection with { RequestTimeout = PeerQuestions.RequestTimeout },
        };
        _links = new QuorumLinks(options, new Random(node.Options.Seed));
    }

    /// <summary>Leaves out the controllers that do not respond.</summary>
    public async Task<IEnumerable<StatusReply.NodeReport>> FetchAsync()
    {
        var dedicated = _metadata.Voters.Where(voter => _metadata.Image.Cluster.Broker(voter.Key) is null);
        var reports = await Task.WhenAll(dedicated.Select(voter => AskAsync(voter.Key, voter.Value))).ConfigureAwait(false);
        return reports.OfType<StatusReply.NodeReport>();
    }

    public ValueTask DisposeAsync() => _links.DisposeAsync();

    private async Task<StatusReply.NodeReport?> AskAsync(int id, NodeAddress? address)
    {
        StatusReply? reply = null;
        try
        {
            reply = await _links.AskAsync<DescribeClusterResponse, StatusReply?>(
                id, address, ApiKey.DescribeCluster, static _ => StatusField.RequestOf(new StatusQuery()), StatusField.ReplyIn)
                .ConfigureAwait(false);
        }
        catch (BrokerLinkException failure)
        {
            if (failure.Code != ErrorCode.UnsupportedVersion)
            {
                return null;
            }
        }

        string reason = reply is null ? StatusWords.OtherSoftware : "the broker lacks the ClusterAction permission";
        return reply?.Nodes.FirstOrDefault()
            ?? new StatusReply.NodeReport { NodeId = id, Unchecked = [$"The disks and certificates of controller {id}: {reason}."] };
    }
}
