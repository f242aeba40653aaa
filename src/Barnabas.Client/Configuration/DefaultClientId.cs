namespace Barnabas.Client.Configuration;

/// <summary>
/// Names a consumer without a <c>client.id</c> after its machine or pod, so that an operator can find a member of a group.
/// The id has no process id or counter, which would add quotas and series of metrics at each restart. Stateless.
/// </summary>
internal static class DefaultClientId
{
    /// <summary>The longest label of a host's name.</summary>
    private const int MaxHostLength = 63;

    private static readonly string OfThisHost = OfConsumerOn(Environment.MachineName);

    public static string OfConsumer(ClientOptions options) => options.ClientId.Length > 0 ? options.ClientId : OfThisHost;

    /// <summary>Keeps to the characters that Kafka's tools and the names of its metrics take without quoting.</summary>
    public static string OfConsumerOn(string host) => "consumer-" + string.Concat(
        host.Take(MaxHostLength).Select(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' ? letter : '_'));
}
