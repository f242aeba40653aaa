using System.Runtime.CompilerServices;

namespace Barnabas.Client.Producing.Transactions;

/// <summary>
/// Finds the producer that begins a transaction. An application may have wrapped that producer, and a table that missed its
/// records would show outdated values. Thread-safe.
/// </summary>
internal static class TransactionStart
{
    [ThreadStatic]
    private static StrongBox<IWatchedProducer?>? _found;

    /// <summary>Begins a transaction. Returns null if no producer of this library is behind the given one.</summary>
    public static IWatchedProducer? Begin(ITransactionalProducer producer)
    {
        _found = new();
        try
        {
            producer.BeginTransaction();
            return _found.Value;
        }
        finally
        {
            _found = null;
        }
    }

    public static void OnBegun(IWatchedProducer producer) => _found?.Value = producer;
}
