using Barnabas.Client.Producing.Sending;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Tests.Producing;

public sealed class SilentLeadersTests
{
    [Theory]
    [InlineData(null, true)]
    [InlineData(ErrorCode.RequestTimedOut, true)]
    [InlineData(ErrorCode.None, false)]
    public void Others_are_asked_about_a_doubted_leader_while_it_is_dialled_again_unless_it_has_answered(ErrorCode? answer, bool areAsked)
    {
        BrokerSender broker = new(2) { SuspectedAtMs = 5_000, QuietSinceMs = 5_400, IsConnecting = true, WaitingPartitions = 1 };
        SenderActions actions = new();

        ProduceOutcome outcome = answer is { } error
            ? new(new() { Responses = [new() { PartitionResponses = [new() { ErrorCode = error }] }] }, null)
            : new(null, new(ErrorCode.NetworkException));
        SilentLeaders.OnOutcome(broker, outcome, 5_400);
        new SilentLeaders(750, isIdempotent: true).Check(5_500, [broker], actions);

        Assert.Equal((areAsked, areAsked), (actions.RefreshMetadata, actions.Suspected.Contains(2)));
    }

    [Fact]
    public void A_request_without_acknowledgement_ends_the_doubt_once_it_is_written()
    {
        BrokerSender broker = new(2) { SuspectedAtMs = 5_000 };
        SilentLeaders.OnOutcome(broker, new ProduceOutcome(null, null), 5_400);
        Assert.Equal(BrokerSender.Never, broker.SuspectedAtMs);
    }

    [Theory]
    [InlineData(0, 0, 1_750)]
    [InlineData(1_500, 0, 2_250)]
    [InlineData(1_500, 9_000, 9_750)]
    public void Silence_counts_from_the_request_the_last_response_or_the_end_of_throttling(long respondedMs, long throttledMs, long dueMs)
    {
        BrokerSender broker = new(2) { QuietSinceMs = respondedMs, NotBeforeMs = throttledMs };
        broker.Unanswered.Enqueue(new ProduceCall(2) { SentAtMs = 1_000 });
        SenderActions actions = new();
        SilentLeaders silence = new(750, isIdempotent: true);

        silence.Check(dueMs - 1, [broker], actions);
        Assert.False(actions.RefreshMetadata);
        Assert.Equal(dueMs, actions.WakeAtMs);

        silence.Check(dueMs, [broker], actions);
        Assert.True(actions.RefreshMetadata);
        Assert.Empty(actions.Abandoned);
    }
}
