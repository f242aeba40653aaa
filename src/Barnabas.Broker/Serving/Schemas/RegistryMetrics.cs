using Barnabas.Broker.Metrics;

namespace Barnabas.Broker.Schemas;

/// <summary>The registry's figures, as plain numbers, so that collecting them does not load it. Thread-safe.</summary>
internal sealed class RegistryMetrics
{
    private volatile int _subjects;
    private volatile int _schemas;
    private long _bytes;
    private long _maxBytes;
    private long _calls;
    private long _failedCalls;
    private long _refusedBatches;

    public void OnState(int subjects, int schemas) => (_subjects, _schemas) = (subjects, schemas);

    public void OnSize(long bytes, long maxBytes)
    {
        Volatile.Write(ref _bytes, bytes);
        Volatile.Write(ref _maxBytes, maxBytes);
    }

    public void OnCall(int status)
    {
        Interlocked.Increment(ref _calls);
        if (status >= 500)
        {
            Interlocked.Increment(ref _failedCalls);
        }
    }

    public void OnRefusedBatch() => Interlocked.Increment(ref _refusedBatches);

    public void Declare(Instruments instruments)
    {
        instruments.Gauge("barnabas.schemas.subjects", "Subjects in the schema registry; 0 until this broker has used it.", () => _subjects);
        instruments.Gauge("barnabas.schemas.ids", "Schemas in the schema registry; 0 until this broker has used it.", () => _schemas);
        instruments.Gauge("barnabas.schemas.stored.bytes", "Memory of the registry's schemas and settings.", () => Volatile.Read(ref _bytes));
        instruments.Gauge(
            "barnabas.schemas.max.stored.bytes", "The size at which the registry refuses new schemas; 0 until it has one.", () => Volatile.Read(ref _maxBytes));
        instruments.Total("barnabas.schemas.calls", "Calls of the schema registry's API.", () => Interlocked.Read(ref _calls));
        instruments.Total("barnabas.schemas.failed.calls", "Calls of the schema registry that ended with a status of 500 or more.", () => Interlocked.Read(ref _failedCalls));
        instruments.Total("barnabas.schemas.refused.batches", "Produced batches that were refused for lack of a registered schema.", () => Interlocked.Read(ref _refusedBatches));
    }
}
