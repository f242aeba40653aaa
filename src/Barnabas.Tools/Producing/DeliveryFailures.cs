using System.Globalization;
using Barnabas.Client.Errors;

namespace Barnabas.Tools.Producing;

/// <summary>Reports and counts records that were not delivered. Thread-safe, because producers report on their own threads.</summary>
internal sealed class DeliveryFailures(TextWriter error, string topic)
{
    private readonly Lock _gate = new();
    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Whether a broker has rejected the login, after which no record can be delivered.</summary>
    public bool IsLockedOut { get; private set; }

    /// <param name="keySize">The size of the key; -1 if there is none.</param>
    /// <param name="valueSize">The size of the value; -1 if there is none.</param>
    /// <param name="failure">The error, or null if the record was delivered.</param>
    public void Report(int keySize, int valueSize, KafkaException? failure)
    {
        if (failure is null)
        {
            return;
        }

        lock (_gate)
        {
            _count++;
            IsLockedOut |= failure is KafkaAuthenticationException;
            error.WriteLine($"ERROR Error when sending message to topic {topic} with key: {SizeText(keySize)}, value: {SizeText(valueSize)} with error: {failure.Message}");
        }
    }

    private static string SizeText(int size) => size < 0 ? "null" : string.Create(CultureInfo.InvariantCulture, $"{size} bytes");
}
