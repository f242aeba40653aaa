namespace Barnabas.Storage.Loading;

/// <summary>A log has lost records that had been flushed, and must not go on without them. Nothing has been removed from it.</summary>
internal sealed class DamagedLogException(string message) : IOException(message);
