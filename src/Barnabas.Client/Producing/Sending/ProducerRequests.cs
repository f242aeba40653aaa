using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producing.Sending;

/// <summary>The I/O of the <see cref="ProducerLoop"/>. Each result goes back to the loop as an event, so no task fails. Thread-safe.</summary>
/// <param name="cluster">The producer's connections and metadata.</param>
/// <param name="post">Queues an event for the loop.</param>
/// <param name="onOutcome">Receives the outcome of a produce request from its connection.</param>
/// <param name="logger">The producer's log.</param>
/// <param name="stopping">Cancelled when the loop has stopped.</param>
internal sealed class ProducerRequests(
    ClusterClient cluster, Action<LoopEvent> post, Action<ProduceCall, ProduceOutcome> onOutcome, ILogger logger, CancellationToken stopping)
{
    /// <summary>Applies a response's throttle time, and the current leaders that it names for misdirected batches (KIP-951).</summary>
    public void Learn(ProduceCall call, in ProduceOutcome outcome)
    {
        if (outcome.Response is { ThrottleTimeMs: > 0 and int throttleMs })
        {
            cluster.Throttle(call.Broker, throttleMs);
        }

        if (outcome.Response is { NodeEndpoints: { Count: > 0 } nodes } response)
        {
            cluster.Learn(call.LeadersIn(response), nodes.ToDictionary(static node => node.NodeId, static node => new BrokerNode(node.NodeId, node.Host, node.Port, node.Rack)));
        }
    }

    public async Task ConnectAsync(int broker)
    {
        try
        {
            await cluster.VersionsAsync(broker, stopping).ConfigureAwait(false);
            post(new(LoopEventKind.Connected) { Broker = broker });
        }
        catch (Exception e)
        {
            // Catch everything, here and in the other tasks beside the loop: nothing is sent to the broker until the outcome is known.
            post(new(LoopEventKind.ConnectFailed) { Broker = broker, Error = e as KafkaException });
        }
    }

    public void Send(ProduceCall call)
    {
        if (call.Acks == Acks.None)
        {
            _ = TellAsync(call);
            return;
        }

        call.OnOutcome = onOutcome;
        try
        {
            if (!cluster.TrySend(call.Broker, ApiKey.Produce, call, call.SizeHint, call))
            {
                // The connection was closed since the last request, perhaps because it was idle.
                KafkaException error = new(ErrorCode.NetworkException, "The connection was lost before the request was sent.");
                post(new(LoopEventKind.Produced) { Call = call, Outcome = new(null, error) { IsUnsent = true } });
            }
        }
        catch (KafkaException e)
        {
            PostLost(call, e);
        }
        catch (Exception e)
        {
            PostLost(call, new(ErrorCode.NetworkException, e.Message, e));
        }
    }

    public async Task RequestProducerIdAsync()
    {
        try
        {
            var request = new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = int.MaxValue };
            using var answer = await cluster.AskHedgedAsync(ApiKey.InitProducerId, _ => request, stopping).ConfigureAwait(false);
            InitProducerIdResponse response = answer.Response;
            post(response.ErrorCode == ErrorCode.None
                ? new(LoopEventKind.GotProducerId) { Identity = new(response.ProducerId, response.ProducerEpoch) }
                : new(LoopEventKind.NoProducerId) { Error = new(response.ErrorCode) });
        }
        catch (KafkaException e)
        {
            post(new(LoopEventKind.NoProducerId) { Error = e });
        }
        catch (Exception e)
        {
            post(new(LoopEventKind.NoProducerId) { Error = new(ErrorCode.NetworkException, e.Message, e) });
        }
    }

    /// <param name="topics">
    /// Topics whose leaders are unknown. They are added to the metadata again, because they may have been dropped as idle just before their records came
    /// (<c>metadata.max.idle.ms</c>).
    /// </param>
    public async Task RefreshMetadataAsync(string[] topics)
    {
        try
        {
            cluster.AddTopics(topics);
            await cluster.RefreshAsync(stopping).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The producer has been closed.
            return;
        }
        catch (KafkaException e)
        {
            post(new(LoopEventKind.RefreshedMetadata) { Error = e });
            return;
        }
        catch (Exception e)
        {
            ProducerLog.RefreshFailed(logger, e);
        }

        post(new(LoopEventKind.RefreshedMetadata));
    }

    private async Task TellAsync(ProduceCall call)
    {
        try
        {
            await cluster.TellAsync(call.Broker, ApiKey.Produce, call.In, stopping).ConfigureAwait(false);
            post(new(LoopEventKind.Produced) { Call = call });
        }
        catch (KafkaException e)
        {
            PostLost(call, e);
        }
        catch (Exception e)
        {
            PostLost(call, new(ErrorCode.NetworkException, e.Message, e));
        }
    }

    /// <summary>
    /// Reports a failed request. Every error but an unsupported version becomes retriable, because it may be transient, even if the broker is missing from the
    /// metadata.
    /// </summary>
    private void PostLost(ProduceCall call, KafkaException error)
    {
        error = error.Code == ErrorCode.UnsupportedVersion ? error : new(ErrorCode.NetworkException, error.Message, error);
        post(new(LoopEventKind.Produced) { Call = call, Outcome = new(null, error) });
    }
}
