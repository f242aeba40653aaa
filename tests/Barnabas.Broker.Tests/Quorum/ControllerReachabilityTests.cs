using Barnabas.Broker.Quorum;
using Barnabas.Protocol.Errors;
using Barnabas.Raft;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;
using Barnabas.Testing.Time;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Quorum;

public sealed class ControllerReachabilityTests
{
    private const string Lost =
        "Controller 2 at host:9093 cannot be reached; retrying. If it has stopped, start it; if it is running, check the network (refused)";

    private readonly ManualTime _time = new();
    private readonly LogLines _log = new() { Lowest = LogLevel.Information };
    private readonly ControllerReachability _reachability;

    public ControllerReachabilityTests() => _reachability = new(_time, _log);

    [Fact]
    public void Log_has_one_line_when_a_controller_is_lost_and_one_when_it_is_back()
    {
        _reachability.OnHeard(2);
        Fail();
        Fail();
        _reachability.OnHeard(3);
        _time.Advance(TimeSpan.FromSeconds(3));
        Fail();
        _reachability.OnHeard(2);
        _reachability.OnHeard(2);
        Assert.Equal([Lost, "Controller 2 at host:9093 is back after 3.0 s"], _log.Texts);

        Fail();
        Assert.Equal(Lost, _log.Texts[2]);
    }

    /// <summary>A leader does not ask its followers for anything.</summary>
    [Fact]
    public async Task Controller_that_asks_is_back()
    {
        Fail();

        await _reachability.Observe(new RefusingQuorum()).AskAsync(new FetchRequest(1, new ReplicaKey(2, Guid.Empty), new OffsetAndEpoch(0, 0), 0, 0));

        Assert.Equal(2, _log.Texts.Count);
    }

    [Fact]
    public void Loss_long_after_the_last_attempt_is_a_new_one()
    {
        Fail();
        _time.Advance(TimeSpan.FromHours(1));
        Fail();
        Assert.Equal([Lost, Lost], _log.Texts);
    }

    private void Fail() => _reachability.OnFailure(2, new NodeAddress("host", 9093), "refused");

    private sealed class RefusingQuorum : IQuorumPeer
    {
        public Task<QuorumResponse> AskAsync(QuorumRequest request) => Task.FromResult(QuorumResponse.Failed(ErrorCode.NotLeaderOrFollower));
    }
}
