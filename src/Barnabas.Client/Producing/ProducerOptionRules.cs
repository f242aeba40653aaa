using Barnabas.Client.Errors;

namespace Barnabas.Client.Producing;

/// <summary>Rejects the combinations of options that Kafka's producer rejects. Stateless.</summary>
internal static class ProducerOptionRules
{
    /// <summary>Checks how options fit together; the table of keys has already checked each value on its own.</summary>
    /// <exception cref="ClientConfigurationException">Two values contradict each other.</exception>
    public static void Check(ProducerOptions options)
    {
        if (options.EffectiveDeliveryTimeoutMs < options.EffectiveLingerMs + options.RequestTimeoutMs)
        {
            throw Refuse("delivery.timeout.ms", options.EffectiveDeliveryTimeoutMs, $"at least linger.ms and request.timeout.ms together, which are {options.EffectiveLingerMs + options.RequestTimeoutMs}");
        }

        if (options.TransactionalId is not null && !options.IsIdempotent)
        {
            throw Refuse("enable.idempotence", "false", "true, since transactional.id is set");
        }

        if (!options.IsIdempotenceAsked)
        {
            return;
        }

        if (options.Acks != Acks.All)
        {
            throw Refuse("acks", (short)options.Acks, "all, since enable.idempotence is true");
        }

        if (options.Retries == 0)
        {
            throw Refuse("retries", 0, "1 or more, since enable.idempotence is true");
        }

        if (options.MaxInFlightRequestsPerConnection > ProducerOptions.MaxInFlightWithIdempotence)
        {
            throw Refuse("max.in.flight.requests.per.connection", options.MaxInFlightRequestsPerConnection, "at most 5, since enable.idempotence is true");
        }
    }

    private static ClientConfigurationException Refuse<T>(string key, T value, string allowed) => new($"{key} is '{value}'; allowed is {allowed}.");
}
