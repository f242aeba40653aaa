using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.ZooKeeper.Ensemble;

/// <summary>The connections to the other servers. Each carries one request at a time, and is kept for the next. Thread-safe.</summary>
internal sealed class PeerNetwork(EnsembleOptions options, Func<long> ensembleId, Threads threads, TimeProvider time, ILogger logger) : IQuorumNetwork, IDisposable
{
    private static readonly TimeSpan IdleLimit = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Stack<FrameChannel>> _idle = options.Members.ToDictionary(member => member.Id, _ => new Stack<FrameChannel>());
    private readonly Dictionary<int, string> _reported = [];
    private bool _isDisposed;

    /// <summary>Serves the requests of another server.</summary>
    public async Task ServeAsync(AcceptedConnection peer, Func<QuorumRequest, Task<QuorumResponse>> answer)
    {
        while (true)
        {
            QuorumRequest request = PeerCodec.ReadRequest(ensembleId(), options.Id, await peer.Channel.ReceiveAsync(PeerCodec.MaxFrame).ConfigureAwait(false));
            if (peer.Channel.Unsent > PeerCodec.MaxFrame)
            {
                throw new InvalidDataException("It does not read its replies.");
            }

            peer.Deadline.CancelAfter(IdleLimit);
            QuorumResponse response = await answer(request).WaitAsync(peer.Deadline.Token).ConfigureAwait(false);
            peer.Channel.Send(PeerCodec.Write(ensembleId(), response).Written.Span);
        }
    }

    public async Task<QuorumResponse> SendAsync(int nodeId, NodeAddress? address, QuorumRequest request)
    {
        Member member = options.Members.FirstOrDefault(known => known.Id == nodeId) ?? throw new IOException($"The configuration has no server.{nodeId}.");
        using var deadline = new CancellationTokenSource(TimeSpan.FromMilliseconds(options.SilenceMs), time);
        FrameChannel? channel = TakeIdle(nodeId);
        try
        {
            channel ??= await FrameChannel.OpenAsync(options.Dial, options.Tls?.Client, member.Host, member.Port, threads, deadline.Token).ConfigureAwait(false);
            using CancellationTokenRegistration drop = deadline.Token.Register(channel.Dispose);
            channel.Send(PeerCodec.Write(ensembleId(), nodeId, request).Written.Span);
            QuorumResponse response = PeerCodec.ReadResponse(ensembleId(), request, await channel.ReceiveAsync(PeerCodec.MaxFrame).ConfigureAwait(false));
            Keep(nodeId, channel);
            return response;
        }
        catch (Exception e)
        {
            channel?.Dispose();
            CloseIdle(nodeId);
            Report(member, deadline.IsCancellationRequested ? "It did not respond in time." : e.Message);
            throw new IOException($"The request to server {nodeId} failed.", e);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            Array.ForEach([.. _idle.Keys], CloseIdle);
        }
    }

    private FrameChannel? TakeIdle(int id)
    {
        lock (_lock)
        {
            return _idle[id].TryPop(out FrameChannel? channel) ? channel : null;
        }
    }

    private void CloseIdle(int id)
    {
        while (TakeIdle(id) is { } channel)
        {
            channel.Dispose();
        }
    }

    private void Keep(int id, FrameChannel channel)
    {
        lock (_lock)
        {
            _reported.Remove(id);
            _idle[id].Push(channel);
            if (_isDisposed)
            {
                CloseIdle(id);
            }
        }
    }

    /// <summary>The quorum retries many times a second, so only a new reason is logged.</summary>
    private void Report(Member member, string reason)
    {
        lock (_lock)
        {
            if (!_isDisposed && _reported.GetValueOrDefault(member.Id) != reason)
            {
                _reported[member.Id] = reason;
                logger.Unreachable(member.Id, member.Host, member.Port, reason);
            }
        }
    }
}
