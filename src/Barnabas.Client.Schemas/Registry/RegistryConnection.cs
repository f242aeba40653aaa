using Barnabas.Client.Configuration;
using Barnabas.Client.Errors;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Errors;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;

namespace Barnabas.Client.Schemas.Registry;

/// <summary>
/// The registry of one serializer or deserializer. It bounds each fetch, and sorts failures into those of the record and those of the registry. Serializers
/// are never disposed, so its HTTP connections close when they have been idle for a minute. Thread-safe.
/// </summary>
internal sealed class RegistryConnection
{
    /// <summary>For a schema with all its references and retries. It is well below <c>max.poll.interval.ms</c>, because a poll may be waiting.</summary>
    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(45);

    /// <exception cref="ClientConfigurationException">The options name no registry, or are invalid.</exception>
    public RegistryConnection(SchemaRegistryOptions options, TimeProvider time)
    {
        Options = options;
        Time = time;
        try
        {
            var settings = RegistrySettings.From(key => SchemaRegistryBindings.ConnectionSetting(options, key));
            if (options.BearerTokenProvider is { } provider)
            {
                settings.BearerToken = cancellation => GetTokenAsync(provider, cancellation);
            }

            if (options.BrokerAuthorities is { } authorities)
            {
                settings.Tls = RegistrySettings.AlsoTrusting(settings.Tls, [.. authorities]);
            }

            HttpRegistry http = new(settings, time);
            Address = http.Address;
            Client = new(http.CallAsync);
        }
        catch (FormatException e)
        {
            throw new ClientConfigurationException(e.Message);
        }
    }

    public SchemaRegistryOptions Options { get; }

    public RegistryClient Client { get; }

    public TimeProvider Time { get; }

    /// <summary>The URLs without their credentials.</summary>
    public string Address { get; }

    public static ClientConfigurationException Missing() =>
        new("This serializer or deserializer has no schema registry. Outside a producer or a consumer, pass it SchemaRegistryOptions with a Url.");

    /// <summary>Runs the calls for one schema.</summary>
    /// <param name="action">Continues "Cannot".</param>
    /// <param name="fetch">The calls.</param>
    /// <exception cref="SchemaRegistryUnavailableException">The same calls may succeed later.</exception>
    /// <exception cref="KafkaException">The registry refuses the schema or does not have it, or a rule demands encryption.</exception>
    public async Task<T> FetchAsync<T>(string action, Func<CancellationToken, Task<T>> fetch)
    {
        using CancellationTokenSource timeout = new(FetchTimeout, Time);
        try
        {
            return await fetch(timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e)
        {
            throw new SchemaRegistryUnavailableException($"Cannot {action}: the schema registry at {Address} took over {FetchTimeout.TotalSeconds} s.", e);
        }
        catch (RegistryException e) when (!e.IsAboutSchema)
        {
            throw new SchemaRegistryUnavailableException($"Cannot {action}: {e.Message}", e);
        }
        catch (EncryptionRuleException e)
        {
            throw new KafkaException(ErrorCode.InvalidRecord, e.Message, e);
        }
        catch (Exception e) when (e is RegistryException or InvalidSchemaException or InvalidPayloadException)
        {
            throw new KafkaException(ErrorCode.InvalidRecord, $"Cannot {action} in the schema registry at {Address}: {e.Message}", e);
        }
    }

    private static async ValueTask<string> GetTokenAsync(Func<CancellationToken, ValueTask<string>> provider, CancellationToken cancellation)
    {
        try
        {
            return await provider(cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            throw new SchemaRegistryUnavailableException($"Cannot get a token for the schema registry: {e.Message}", e);
        }
    }
}
