using Barnabas.Broker.Peers;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;
using Microsoft.Extensions.Logging.Abstractions;
using NodeAddress = Barnabas.Raft.Consensus.NodeAddress;

namespace Barnabas.Broker.Tests.Quorum;

/// <summary>Requests to three fake voters, each of which claims to be the leader. Time is the test's.</summary>
public sealed class QuorumLinksTests : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    /// <summary>Longer than any back-off.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();
    private readonly FakeCluster _voters;
    private readonly QuorumLinks _links;

    public QuorumLinksTests()
    {
        _voters = new(_time, brokers: 3);
        foreach (FakeBroker voter in _voters.Brokers)
        {
            voter.Support(ApiKey.Vote, 0, 2);
            voter.On(ApiKey.Vote, FakeReply.Answer(Refusal(voter.Id)));
        }

        _links = new(
            new() { ClientId = "test", Time = _time, Dialer = _voters.Dialer, Logger = NullLogger.Instance, Connection = new() { RequestTimeout = Limit } },
            new Random(1));
    }

    public async ValueTask DisposeAsync()
    {
        await _links.DisposeAsync();
        await _voters.DisposeAsync();
    }

    [Fact]
    public async Task Each_voter_gets_its_request_and_answers_it()
    {
        int[] answered = await Task.WhenAll(AskAsync(1), AskAsync(2), AskAsync(3));
        Assert.Equal([1, 2, 3], answered);
        Assert.All(_voters.Requests.Where(request => request.Body is VoteRequest), request => Assert.Equal(request.BrokerId, ((VoteRequest)request.Body).VoterId));
    }

    [Fact]
    public async Task Voter_that_refuses_connections_costs_a_pause_and_answers_when_it_is_back()
    {
        await _voters.Broker(2).StopAsync();
        Assert.Equal(ErrorCode.NetworkException, await FailureAsync(AskAsync(2)));
        _voters.Broker(2).Start();
        Assert.Equal(ErrorCode.NetworkException, await FailureAsync(AskAsync(2)));
        Assert.Equal(3, await AskAsync(3));

        _time.Advance(Pause);
        Assert.Equal(2, await AskAsync(2));
    }

    [Fact]
    public async Task Voter_that_is_switched_off_is_given_up_in_time_and_answers_when_it_is_back()
    {
        _voters.Broker(1).IsUnreachable = true;
        Task<int> asking = AskAsync(1);
        Assert.Equal(3, await AskAsync(3));
        // With this seed the attempt to connect ends a little before the request would.
        await _time.PassAsync(Limit * 0.8, Limit * 0.99);
        Assert.Equal(ErrorCode.NetworkException, await FailureAsync(asking));

        _voters.Broker(1).IsUnreachable = false;
        _time.Advance(Pause);
        Assert.Equal(1, await AskAsync(1));
    }

    [Fact]
    public async Task Voter_that_is_silent_is_given_up_in_time_and_asked_again_on_a_new_connection()
    {
        _voters.Broker(2).Next(ApiKey.Vote, FakeReply.Never);
        Task<int> asking = AskAsync(2);
        await _voters.Broker(2).AskedAsync(ApiKey.Vote);
        Assert.Equal(3, await AskAsync(3));
        _time.Advance(Limit);
        Assert.Equal(ErrorCode.RequestTimedOut, await FailureAsync(asking));

        // The connection has the same limit, in full milliseconds.
        _time.AdvanceMs(1);
        Assert.Equal(ErrorCode.NetworkException, await FailureAsync(AskAsync(2)));
        _time.Advance(Pause);
        Assert.Equal(2, await AskAsync(2));
        Assert.Equal(2, _voters.Broker(2).ConnectionCount);
    }

    [Fact]
    public async Task Request_to_a_silent_controller_goes_to_its_successor_without_a_time_out()
    {
        int active = 2;
        _voters.Broker(active).Next(ApiKey.Vote, FakeReply.Never);
        var channel = new ControllerChannel(_links, () => (active, AddressOf(active)), Limit, Threading.Threads.System, _time);
        Task<VoteResponse> asking = channel.AskAsync(ApiKey.Vote, static _ => new VoteRequest());
        await _voters.Broker(active).AskedAsync(ApiKey.Vote);

        active = 3;
        _time.AdvanceMs(200);

        Assert.Equal(3, (await _time.RunAsync(asking, TimeSpan.FromMilliseconds(50))).Topics[0].Partitions[0].LeaderId);
    }

    [Fact]
    public async Task Voter_that_is_too_old_for_a_pre_vote_is_told_apart()
    {
        _voters.Broker(2).Support(ApiKey.Vote, 0, 1);
        Assert.Equal(ErrorCode.UnsupportedVersion, await FailureAsync(AskAsync(2, isPreVote: true)));
        Assert.Equal(2, await AskAsync(2));
    }

    [Fact]
    public async Task Node_without_a_known_address_is_not_available() => Assert.Equal(ErrorCode.BrokerNotAvailable, await FailureAsync(AskAsync(4)));

    [Fact]
    public async Task Dispose_ends_every_wait_and_later_requests_fail()
    {
        _voters.Broker(1).On(ApiKey.Vote, FakeReply.Never);
        _voters.Broker(2).IsUnreachable = true;
        Task<int>[] asking = [AskAsync(1), AskAsync(2)];
        await _voters.Broker(1).AskedAsync(ApiKey.Vote);
        await _links.DisposeAsync();
        foreach (Task<int> task in asking)
        {
            Assert.Equal(ErrorCode.NetworkException, await FailureAsync(task));
        }

        Assert.Equal(ErrorCode.NetworkException, await FailureAsync(AskAsync(3)));
        Assert.Equal(TimeSpan.Zero, _time.Elapsed);
    }

    private static VoteResponse Refusal(int voter) => new() { Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new() { LeaderId = voter }] }] };

    private static async Task<ErrorCode> FailureAsync(Task<int> asking) => (await Assert.ThrowsAsync<BrokerLinkException>(() => asking.WaitAsync(TimeSpan.FromSeconds(60)))).Code;

    /// <summary>Asks for a vote, and returns the leader that the voter names: itself.</summary>
    private Task<int> AskAsync(int voter, bool isPreVote = false)
    {
        VoteRequest request = new() { VoterId = voter, Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new() { PreVote = isPreVote }] }] };
        return _links.AskAsync(voter, AddressOf(voter), ApiKey.Vote, _ => request, static response => response.Topics[0].Partitions[0].LeaderId);
    }

    private NodeAddress? AddressOf(int voter) =>
        _voters.Brokers.FirstOrDefault(broker => broker.Id == voter) is { } known ? new NodeAddress(known.Host, known.Port) : null;
}
