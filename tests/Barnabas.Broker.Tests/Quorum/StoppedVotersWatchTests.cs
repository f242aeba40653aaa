using System.Net.Sockets;
using Barnabas.Broker.Quorum;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Raft.Consensus;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Quorum;

/// <summary>Node 1 is about to stop, and looks for nodes 2 and 3. What the port of a node says at each attempt is scripted; at the end, the last words are repeated.</summary>
public sealed class StoppedVotersWatchTests : IBrokerDialer
{
    private const string Refused = "refused";
    private const string Silent = "silent";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly Dictionary<int, Queue<string>> _answers = [];
    private readonly CancellationTokenSource _stopped = new();
    private int _attempts;

    [Theory]
    [InlineData(Refused, Refused, 4)]
    [InlineData("nameless refused", Refused, 4)]
    [InlineData(Refused, "silent refused", 6)] // Cut off or frozen nodes may come back.
    [InlineData("refused silent refused", Refused, 7)] // As while a node restarts.
    public async Task Nobody_is_there_if_all_others_refuse_twice_in_a_row(string second, string third, int attempts)
    {
        (_answers[2], _answers[3]) = (new(second.Split(' ')), new(third.Split(' ')));

        await Watch(2, 3).WhenVacantAsync(_stopped.Token).WaitAsync(Bound, TestContext.Current.CancellationToken);

        Assert.Equal(attempts, _attempts);
    }

    [Fact]
    public async Task Only_voter_does_not_count_as_abandoned()
    {
        var watch = Watch().WhenVacantAsync(_stopped.Token);
        await _stopped.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watch.WaitAsync(Bound, TestContext.Current.CancellationToken));
    }

    Task<KafkaConnection> IBrokerDialer.ConnectAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation)
    {
        _attempts++;
        string answer = _answers[port].Count > 1 ? _answers[port].Dequeue() : _answers[port].Peek();
        SocketError error = answer == Refused ? SocketError.ConnectionRefused : SocketError.HostNotFound;
        return Task.FromException<KafkaConnection>(answer == Silent
            ? new IOException("The time is over.")
            : new IOException("Nobody listens.", new SocketException((int)error)));
    }

    private StoppedVotersWatch Watch(params int[] others) =>
        new(() => [.. others.Select(static port => (NodeAddress?)new NodeAddress("localhost", port))], this, Threads.System, new ImmediateTime());
}
