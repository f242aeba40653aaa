using Barnabas.Network.Brokers;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>What all sessions of a share consumer have in common. Immutable.</summary>
internal sealed record ShareContext(ShareConsumerOptions Options, string MemberId, Backoff Backoff, ShareMetrics Metrics, ILogger Logger)
{
    public string Group => Options.GroupId!;
}
