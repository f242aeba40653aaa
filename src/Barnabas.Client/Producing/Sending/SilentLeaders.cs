using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Producing.Sending;

/// <summary>
/// Detects leaders that have stopped responding. A frozen machine does not close its connections, so requests to it would wait for <c>request.timeout.ms</c>,
/// long after other brokers have taken over its partitions. Pure logic without I/O; part of the sender's machine.
/// </summary>
internal sealed class SilentLeaders
{
    /// <summary>How long a broker may be silent before others are asked about it.</summary>
    public const long SuspectAfterMs = 2_100;

    /// <summary>The time until they are asked again.</summary>
    private const long AskAgainMs = 250;

    /// <summary>Stops suspecting a broker that has responded with anything but a timeout.</summary>
    public static void OnOutcome(BrokerSender broker, in ProduceOutcome outcome)
    {
        if (outcome.Response?.Responses is [{ PartitionResponses: [{ ErrorCode: not ErrorCode.RequestTimedOut }, ..] }, ..])
        {
            broker.SuspectedAtMs = BrokerSender.Never;
        }
    }

    public void Check(long nowMs, IEnumerable<BrokerSender> brokers, SenderActions actions)
    {
        foreach (BrokerSender broker in brokers)
        {
            // The broker stays suspect after a timeout: the next connection or request does not restart the grace period.
            bool isUnconfirmed = broker.SuspectedAtMs + SuspectAfterMs > nowMs;
            bool isAwaited = broker.Unanswered.TryPeek(out ProduceCall? oldest) || (isUnconfirmed && broker.IsConnecting);
            if (broker.IsAbandoned || !isAwaited)
            {
                continue;
            }

            if (!isUnconfirmed && oldest!.SentAtMs + SuspectAfterMs > nowMs)
            {
                actions.WakeBy(oldest.SentAtMs + SuspectAfterMs);
            }
            else if (oldest is not null && broker.Unanswered.All(static call => call.HasOtherLeaders))
            {
                broker.IsAbandoned = true;
                actions.Abandoned.Add(broker.Id);
            }
            else
            {
                if (broker.SuspectedAtMs + AskAgainMs <= nowMs)
                {
                    broker.SuspectedAtMs = nowMs;
                    actions.Suspected.Add(broker.Id);
                    actions.RefreshMetadata = true;
                }

                actions.WakeBy(broker.SuspectedAtMs + AskAgainMs);
            }
        }
    }
}
