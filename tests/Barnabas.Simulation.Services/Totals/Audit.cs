using System.Collections.Concurrent;
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Serialization;
using Barnabas.Testing;

namespace Barnabas.Simulation.Services.Totals;

/// <summary>Compares what one service has committed with the input. A plain consumer reads the service's topics.</summary>
internal sealed class Audit : IAsyncDisposable
{
    private readonly Style _style;
    private readonly Payments _payments;
    private readonly KafkaConsumer<string, Total?> _reader;
    private readonly HashSet<int> _receipts = [];
    private readonly Dictionary<string, long> _totals = [];
    private readonly HashSet<Guid> _committed = [];
    private readonly ConcurrentDictionary<Guid, string> _seen = [];

    public Audit(Style style, Payments payments, KafkaCluster kafka, int tablePartitions)
    {
        _style = style;
        _payments = payments;
        _reader = kafka.CreateConsumer<string, Total?>(new ConsumerOptions
        {
            AutoOffsetReset = AutoOffsetReset.Earliest,
            IsolationLevel = IsolationLevel.ReadCommitted,
            ValueDeserializer = Deserializers.Json<Total>(),
        });
        _reader.Assign([new(style.Receipts, 0), .. Enumerable.Range(0, tablePartitions).Select(one => new TopicPartition(style.Totals, one))]);
    }

    /// <summary>Notes a total that code outside the handlers has found in a table. Thread-safe.</summary>
    public void OnSeen(Total total, string instance) => _seen.TryAdd(total.Stamp, instance);

    /// <summary>Returns what the service has yet to commit, or null.</summary>
    /// <exception cref="BrokenRuleException">A receipt is wrong, or has come twice.</exception>
    public async Task<string?> CompareAsync()
    {
        while (await _reader.PollAsync(TimeSpan.Zero) is { Count: > 0 } records)
        {
            foreach (var record in records)
            {
                Read(record);
            }
        }

        if (_receipts.Count < _payments.Count)
        {
            return $"{_style.Group} has committed {_receipts.Count} of {_payments.Count} payments";
        }

        return Difference(_style.Totals, _totals)
            ?? _seen.Where(seen => !_committed.Contains(seen.Key))
                .Select(seen => $"code outside the handlers of {seen.Value} has seen a total that {_style.Group} has not committed")
                .FirstOrDefault();
    }

    public string? Difference(string who, IReadOnlyDictionary<string, long> totals) =>
        _payments.Totals.Except(totals).Concat(totals.Except(_payments.Totals)).Select(static pair => pair.Key).FirstOrDefault() is { } wrong
            ? $"{who} has {totals.GetValueOrDefault(wrong)} for {wrong}, but the input has {_payments.Totals.GetValueOrDefault(wrong)}"
            : null;

    public async ValueTask DisposeAsync() => await _reader.CloseAsync(TimeSpan.Zero);

    private void Read(ConsumerRecord<string, Total?> record)
    {
        if (record.Topic == _style.Receipts)
        {
            CheckReceipt(int.Parse(record.Key, CultureInfo.InvariantCulture), record.Value!.Cents);
        }
        else if (record.Value is { } total)
        {
            _totals[record.Key] = total.Cents;
            _committed.Add(total.Stamp);
        }
        else
        {
            _totals.Remove(record.Key);
        }
    }

    private void CheckReceipt(int payment, long cents)
    {
        if (!_receipts.Add(payment))
        {
            throw new BrokenRuleException($"{_style.Group} has committed payment {payment} twice");
        }

        if (cents != _payments.Receipts[payment])
        {
            throw new BrokenRuleException(
                $"{_style.Group} has committed a total of {cents} after payment {payment}, but the input has {_payments.Receipts[payment]}");
        }
    }
}
