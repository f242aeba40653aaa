using Barnabas.Client.Errors;

namespace Barnabas.Client.Consuming;

/// <summary>Rejects the options with which Kafka's consumer would refuse to start. Stateless.</summary>
internal static class ConsumerOptionRules
{
    /// <summary>The same limit as for topic names, because brokers use the id in file and metric names.</summary>
    private const int MaxInstanceIdLength = 249;

    /// <summary>Checks names, and options that depend on each other. The table of keys checks each value separately.</summary>
    /// <exception cref="ClientConfigurationException">A value cannot be used, or two of them conflict.</exception>
    public static void Check(ConsumerOptions options)
    {
        if (options.GroupId is { } group && string.IsNullOrWhiteSpace(group))
        {
            throw Refuse("group.id", group, "a name, or none for a consumer without a group");
        }

        if (options.GroupInstanceId is { } instance && !IsInstanceId(instance))
        {
            throw Refuse("group.instance.id", instance, $"up to {MaxInstanceIdLength} ASCII letters, digits, '.', '_' and '-', and neither '.' nor '..'");
        }

        if (options.GroupId is null)
        {
            return;
        }

        if (options.GroupProtocol != GroupProtocol.Consumer && options.HeartbeatIntervalMs >= options.SessionTimeoutMs)
        {
            // Otherwise the member's session would time out between two heartbeats, every time.
            throw Refuse("heartbeat.interval.ms", options.HeartbeatIntervalMs, $"less than session.timeout.ms, which is {options.SessionTimeoutMs}");
        }

        if (options.ChosenProtocol == GroupProtocol.Classic && options.GroupRemoteAssignor is { } assignor)
        {
            throw Refuse("group.remote.assignor", assignor, "none, since group.protocol is classic: there the members assign, by partition.assignment.strategy");
        }
    }

    private static bool IsInstanceId(string id) =>
        id.Length is > 0 and <= MaxInstanceIdLength && id is not ("." or "..") && id.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');

    private static ClientConfigurationException Refuse<T>(string key, T value, string allowed) => new($"{key} is '{value}'; allowed is {allowed}.");
}
