using System.Collections.Immutable;
using Barnabas.Client.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consuming;

/// <summary>
/// Calls a consumer's interceptors in order, each with the result of the one before. If one throws, the exception is logged and the records go on unchanged.
/// Immutable.
/// </summary>
internal sealed class ConsumerInterceptors<TKey, TValue>
{
    private readonly ImmutableArray<IConsumerInterceptor<TKey, TValue>> _interceptors;
    private readonly ILogger _logger;

    /// <exception cref="ClientConfigurationException">An interceptor is for other key or value types.</exception>
    public ConsumerInterceptors(ImmutableArray<IConsumerInterceptor> interceptors, ILogger logger)
    {
        _logger = logger;
        _interceptors = [.. interceptors.Select(static interceptor => interceptor as IConsumerInterceptor<TKey, TValue>
            ?? throw new ClientConfigurationException($"interceptor.classes holds {interceptor.GetType()}, which is not an interceptor for {typeof(TKey).Name} and {typeof(TValue).Name}."))];
        OnCommit = _interceptors.IsEmpty ? null : Committed;
    }

    public bool IsEmpty => _interceptors.IsEmpty;

    /// <summary>Null if there are no interceptors.</summary>
    public Action<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>>? OnCommit { get; }

    public ConsumerRecords<TKey, TValue> OnConsume(ConsumerRecords<TKey, TValue> records)
    {
        foreach (IConsumerInterceptor<TKey, TValue> interceptor in _interceptors)
        {
            try
            {
                records = interceptor.OnConsume(records);
            }
            catch (Exception e)
            {
                ConsumerLog.InterceptorFailed(_logger, e, interceptor.GetType());
            }
        }

        return records;
    }

    private void Committed(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        foreach (IConsumerInterceptor<TKey, TValue> interceptor in _interceptors)
        {
            try
            {
                interceptor.OnCommit(offsets);
            }
            catch (Exception e)
            {
                ConsumerLog.InterceptorFailed(_logger, e, interceptor.GetType());
            }
        }
    }
}
