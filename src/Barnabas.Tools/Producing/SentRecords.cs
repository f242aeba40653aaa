using System.Runtime.InteropServices;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Producing;

/// <summary>Counts what <c>barnabas produce</c> has sent, and keeps its first failure. Thread-safe.</summary>
internal sealed class SentRecords(string topic)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<int, (long Count, long LastOffset)> _partitions = [];
    private volatile string[] _schemas = [];
    private Stack<Receipt> _spare = [], _returned = [];
    private Func<DeliveryCallback>? _nextCallback;
    private long _line;
    private long _lastSentLine;
    private long _failedLine = long.MaxValue;
    private Exception? _cause;
    private volatile string? _error;

    public bool HasFailed => _error is not null;

    /// <summary>Makes the callbacks for the records of a line, until the next call. Only the thread that reads the input uses this.</summary>
    public Func<DeliveryCallback> CallbacksOf(long line)
    {
        _line = line;
        return _nextCallback ??= NextCallback;
    }

    /// <summary>Only the thread that reads the input calls this.</summary>
    public void OnSchema(string name) => _schemas = [.. _schemas, name];

    private DeliveryCallback NextCallback()
    {
        if (_spare.Count == 0)
        {
            lock (_gate)
            {
                (_spare, _returned) = (_returned, _spare);
            }
        }

        Receipt receipt = _spare.TryPop(out Receipt? spare) ? spare : new Receipt(this);
        receipt.Line = _line;
        return receipt.Callback;
    }

    private void OnDelivery(Receipt receipt, in RecordMetadata place, KafkaException? failure)
    {
        if (failure is not null)
        {
            OnFailure(receipt.Line, failure);
            return;
        }

        lock (_gate)
        {
            ref var partition = ref CollectionsMarshal.GetValueRefOrAddDefault(_partitions, place.Partition, out _);
            partition = (partition.Count + 1, place.Offset);
            _lastSentLine = Math.Max(_lastSentLine, receipt.Line);
            _returned.Push(receipt);
        }
    }

    public void OnFailure(long line, Exception failure)
    {
        lock (_gate)
        {
            if (line < _failedLine)
            {
                _failedLine = line;
                _cause = failure;
                _error = $"Line {line} {(failure is KafkaTimeoutException ? "was not acknowledged" : "cannot be sent")}: {failure.Message}";
            }
        }
    }

    /// <summary>Call once the producer is closed.</summary>
    /// <exception cref="ToolException">A line has failed.</exception>
    public void Report(Invocation run)
    {
        long total = _partitions.Values.Sum(static one => one.Count);
        string sent = $"Sent {Wording.Count(total, "record")} to {topic}";
        string[] schemas = _schemas;
        string[] encoding = schemas is [] || total == 0 ? [] : [$"Encoded with {string.Join(" and ", schemas)}."];
        if (_error is { } error)
        {
            string which = _lastSentLine > _failedLine ? $", some of them from later lines, up to {_lastSentLine}" : " before it";
            throw new ToolException([error, $"{sent} on {run.Connection!.NameOf(run.Parsed)}{which}.", .. encoding], _cause);
        }

        var listing = new Listing("Sent", "Topic", "Partition", "Records", "Last Offset", "Schemas");
        foreach (var (partition, (count, offset)) in _partitions.OrderBy(static one => one.Key))
        {
            listing.Add(topic, partition, count, offset, schemas);
        }

        if (run.Results.Form == OutputForm.Json)
        {
            run.Results.Show(listing, isWide: true);
        }

        run.Results.Tell(_partitions.ToArray() switch
        {
            [(var partition, (1, var offset))] => $"{sent}, partition {partition}, at offset {offset}.",
            [(var partition, (_, var offset))] => $"{sent}, partition {partition}, up to offset {offset}.",
            [] => $"{sent}.",
            var several => $"{sent}, in {several.Length} partitions.",
        });
        run.Results.Tell(encoding);
        run.Report(topic, $"has {Wording.Count(total, "new record")}");
    }

    /// <summary>Remembers a record's line until its delivery. Reused, because the collector would have to move each new one while it waits.</summary>
    private sealed class Receipt(SentRecords sent)
    {
        public long Line { get; set; }

        public DeliveryCallback Callback => field ??= (place, failure) => sent.OnDelivery(this, place, failure);
    }
}
