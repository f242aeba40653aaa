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
        BrokerSender broker = new(2) { SuspectedAtMs = 5_000, IsConnecting = true };
        SenderActions actions = new();

        SilentLeaders.OnOutcome(broker, answer is { } error
            ? new(new() { Responses = [new() { PartitionResponses = [new() { ErrorCode = error }] }] }, null)
            : new(null, new(ErrorCode.NetworkException)));
        new SilentLeaders().Check(5_500, [broker], actions);

        Assert.Equal((areAsked, areAsked), (actions.RefreshMetadata, actions.Suspected.Contains(2)));
    }
}
