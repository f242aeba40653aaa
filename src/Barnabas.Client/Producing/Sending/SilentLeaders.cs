using Barnabas.Client.Clusters;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Producing.Sending;

/// <summary>
/// Detects leaders that have stopped responding. A frozen machine does not close its connections, so requests to it would wait for <c>request.timeout.ms</c>,
/// long after other brokers have taken over its partitions. Pure logic without I/O; part of the sender's machine.
/// </summary>
/// <param name="suspectAfterMs">How long a broker may be silent before others are asked about it.</param>
/// <param name="isIdempotent">Whether a batch can be sent again without becoming a duplicate.</param>
internal sealed class SilentLeaders(long suspectAfterMs, bool isIdempotent)
{
    /// <summary>Stops suspecting a broker that has responded with anything but a timeout, or has taken a request with acks=0.</summary>
    public static void OnOutcome(BrokerSender broker, in ProduceOutcome outcome, long nowMs)
    {
        if (outcome is { Response: null, Error: null }
            || outcome.Response?.Responses is [{ PartitionResponses: [{ ErrorCode: not ErrorCode.RequestTimedOut }, ..] }, ..])
        {
            broker.SuspectedAtMs = BrokerSender.Never;
            broker.QuietSinceMs = nowMs;
        }
    }

    public void Check(long nowMs, IEnumerable<BrokerSender> brokers, SenderActions actions)
    {
        foreach (BrokerSender broker in brokers)
        {
            bool isAwaited = broker.Unanswered.TryPeek(out ProduceCall? oldest)
                ? !broker.IsAbandoned
                : broker is { IsConnecting: true, WaitingPartitions: > 0 };
            if (!isAwaited)
            {
                continue;
            }

            // The broker stays suspect after a timeout: the next connection or request does not restart the grace period.
            bool isUnconfirmed = broker.SuspectedAtMs + suspectAfterMs > nowMs;

            // While it throttles the client, a broker leaves the requests in flight unread.
            long quietSinceMs = Math.Max(broker.QuietSinceMs, broker.NotBeforeMs);
            long dueMs = Math.Max(quietSinceMs, oldest?.SentAtMs ?? BrokerSender.Never) + suspectAfterMs;
            if (!isUnconfirmed && dueMs > nowMs)
            {
                actions.WakeBy(dueMs);
            }
            else if (IsReplaced(broker))
            {
                broker.IsAbandoned = true;
                actions.Abandoned.Add(broker.Id);
            }
            else
            {
                if (broker.SuspectedAtMs + SilentBrokers.AskAgainMs <= nowMs)
                {
                    broker.SuspectedAtMs = nowMs;
                    actions.Suspected.Add(broker.Id);
                    actions.RefreshMetadata = true;
                }

                actions.WakeBy(broker.SuspectedAtMs + SilentBrokers.AskAgainMs);
            }
        }
    }

    /// <summary>Without idempotence, the batches of partitions that a live broker still leads would be written twice.</summary>
    private bool IsReplaced(BrokerSender broker) => isIdempotent
        ? broker.Unanswered.Any(static call => call.HasOtherLeader)
        : broker.Unanswered.Count > 0 && broker.Unanswered.All(static call => call.HasOnlyOtherLeaders);
}
