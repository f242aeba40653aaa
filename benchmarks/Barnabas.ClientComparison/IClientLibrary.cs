namespace Barnabas.ClientComparison;

/// <summary>A client library with its default settings, except that producers use acks=all and idempotence.</summary>
internal interface IClientLibrary
{
    ISender CreateSender(bool compresses = false);

    /// <summary>Reads a topic from its beginning in a new group, until the handler returns false. Values are strings, or else JSON.</summary>
    Task ReadAsync<T>(string topic, Func<T, bool> handle);
}
