using System.Collections.Immutable;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Sending;
using Barnabas.Client.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producing;

/// <summary>Calls a producer's interceptors in order. Their exceptions are logged, and the record is still sent. Immutable.</summary>
internal sealed class InterceptorChain<TKey, TValue>
{
    private readonly ImmutableArray<IProducerInterceptor<TKey, TValue>> _interceptors;
    private readonly ILogger _logger;

    /// <exception cref="ClientConfigurationException">An interceptor is for other types of keys or values.</exception>
    public InterceptorChain(ImmutableArray<IProducerInterceptor> interceptors, ILogger logger)
    {
        _logger = logger;
        _interceptors = [.. interceptors.Select(static interceptor => interceptor as IProducerInterceptor<TKey, TValue>
            ?? throw new ClientConfigurationException($"interceptor.classes holds {interceptor.GetType()}, which is not an interceptor for keys of type {typeof(TKey).Name} and values of type {typeof(TValue).Name}."))];
        OnAcknowledgement = _interceptors.IsEmpty ? null : Acknowledge;
    }

    /// <summary>Passes an outcome to all interceptors; null if there are none.</summary>
    public Action<RecordMetadata, KafkaException?>? OnAcknowledgement { get; }

    public ProducerRecord<TKey, TValue> OnSend(ProducerRecord<TKey, TValue> record)
    {
        foreach (IProducerInterceptor<TKey, TValue> interceptor in _interceptors)
        {
            try
            {
                record = interceptor.OnSend(record);
            }
            catch (Exception e)
            {
                ProducerLog.InterceptorFailed(_logger, e, interceptor.GetType());
            }
        }

        return record;
    }

    /// <summary>Reports a record that failed before it was buffered.</summary>
    public void OnFailedSend(ProducerRecord<TKey, TValue> record, Exception failure)
    {
        OnAcknowledgement?.Invoke(UnsentRecord.MetadataOf(record), UnsentRecord.ErrorOf(failure));
    }

    private void Acknowledge(RecordMetadata metadata, KafkaException? error)
    {
        foreach (IProducerInterceptor<TKey, TValue> interceptor in _interceptors)
        {
            try
            {
                interceptor.OnAcknowledgement(metadata, error);
            }
            catch (Exception e)
            {
                ProducerLog.InterceptorFailed(_logger, e, interceptor.GetType());
            }
        }
    }
}
