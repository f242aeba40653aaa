using Barnabas.Broker.Peers;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;
using Barnabas.Raft.Wire;
using ApiVersionsRequest = Barnabas.Protocol.Messages.ApiVersionsRequest;
using ApiVersionsResponse = Barnabas.Protocol.Messages.ApiVersionsResponse;

namespace Barnabas.Broker.Quorum;

/// <summary>Sends the requests of this node's Raft state machine to the other nodes, as Kafka requests. Thread-safe.</summary>
internal sealed class QuorumNetwork(QuorumLinks links, LocalReplica self, ControllerReachability reachability) : IQuorumNetwork
{
    private long _firstHighWatermark = -1;
    private long _fetches;

    /// <summary>How many fetches a leader has answered.</summary>
    public long Fetches => Volatile.Read(ref _fetches);

    /// <summary>The first high watermark that this node received from a leader; -1 until then.</summary>
    public long FirstHighWatermark => Volatile.Read(ref _firstHighWatermark);

    public async Task<QuorumResponse> SendAsync(int nodeId, NodeAddress? address, QuorumRequest request)
    {
        try
        {
            var response = await (request switch
            {
                VoteRequest vote => AskAsync(ApiKey.Vote, _ => VoteMessages.Write(vote, self), VoteMessages.Read),
                BeginEpochRequest begin => AskAsync(ApiKey.BeginQuorumEpoch, _ => BeginEpochMessages.Write(begin, self), BeginEpochMessages.Read),
                EndEpochRequest end => AskAsync(ApiKey.EndQuorumEpoch, _ => EndEpochMessages.Write(end, self), EndEpochMessages.Read),
                FetchRequest fetch => AskAsync(ApiKey.Fetch, version => FetchMessages.Write(fetch, self, version), response => Own(FetchMessages.Read(response, fetch))),
                FetchSnapshotRequest fetch => AskAsync(
                    ApiKey.FetchSnapshot, _ => FetchSnapshotMessages.Write(fetch, self), response => Own(FetchSnapshotMessages.Read(response, fetch))),
                UpdateVoterRequest update => AskAsync(ApiKey.UpdateRaftVoter, _ => VoterMessages.Write(update, self), VoterMessages.Read),
                AddVoterRequest add => AskAsync(
                    ApiKey.AddRaftVoter, version => VoterMessages.Write(add, self, links.LimitMs, version), static response => VoterMessages.Read(response.ErrorCode, response.ErrorMessage)),
                RemoveVoterRequest remove => AskAsync(
                    ApiKey.RemoveRaftVoter, _ => VoterMessages.Write(remove, self), static response => VoterMessages.Read(response.ErrorCode, response.ErrorMessage)),
                AskVersionsRequest => AskAsync<ApiVersionsResponse>(ApiKey.ApiVersions, static _ => VersionsRequest(), VoterMessages.Read),
                _ => throw new ArgumentException($"{request.GetType().Name} is not a request to other nodes.", nameof(request)),
            }).ConfigureAwait(false);
            if (response.Error == ErrorCode.InconsistentClusterId)
            {
                reachability.OnOtherCluster(nodeId, address, self.ClusterId);
                return response;
            }

            reachability.OnHeard(nodeId);
            if (response is FetchResponse or FetchSnapshotResponse && response.Error == ErrorCode.None)
            {
                Interlocked.Increment(ref _fetches);
            }

            if (response is FetchResponse { Error: ErrorCode.None, HighWatermark: > 0 } fetched)
            {
                Interlocked.CompareExchange(ref _firstHighWatermark, fetched.HighWatermark, -1);
            }

            return response;
        }
        catch (Exception failure) when (failure is ProtocolException or BrokerLinkException { Code: ErrorCode.UnsupportedVersion })
        {
            // The other node is too old for this request, or for a part of it such as the pre-vote flag.
            return QuorumResponse.Failed(ErrorCode.UnsupportedVersion);
        }
        catch (BrokerLinkException failure)
        {
            reachability.OnFailure(nodeId, address, failure.Message);
            throw new IOException(failure.Message, failure);
        }

        Task<QuorumResponse> AskAsync<TResponse>(ApiKey key, Func<short, IRequest<TResponse>> create, Func<TResponse, QuorumResponse> read)
            where TResponse : class, IResponse, IMessageType<TResponse>, new() => links.AskAsync(nodeId, address, key, create, read);
    }

    private static ApiVersionsRequest VersionsRequest() => new() { ClientSoftwareName = "barnabas", ClientSoftwareVersion = "1" };

    /// <summary>Copies the data out of the response buffer, which is reused.</summary>
    private static QuorumResponse Own(QuorumResponse response) => response switch
    {
        FetchResponse fetched => fetched with { Batches = [.. fetched.Batches.Select(static batch => batch with { Bytes = batch.Bytes.ToArray() })] },
        FetchSnapshotResponse part => part with { Bytes = part.Bytes.ToArray() },
        _ => response,
    };
}
