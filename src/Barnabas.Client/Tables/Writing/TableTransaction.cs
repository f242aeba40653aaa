using System.Runtime.ExceptionServices;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Producing.Transactions;

namespace Barnabas.Client.Tables.Writing;

/// <summary>
/// The tables' part in one transaction of a service. A table finds it through the execution context of the handler. Disposing it
/// drops its writes, unless it was committed. Thread-safe.
/// </summary>
internal sealed class TableTransaction(TableSession session) : ISendWatcher, IDisposable
{
    private static readonly AsyncLocal<TableTransaction?> Ambient = new();

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IWatchedProducer? _producer;
    private volatile bool _isHandling;
    private Exception? _failure;

    /// <summary>Null outside a handler, and in the work that a handler has left running.</summary>
    public static TableTransaction? Current => Ambient.Value is { _isHandling: true } transaction ? transaction : null;

    public Task Ended => _ended.Task;

    /// <summary>Why the transaction must not commit, even if its handler has caught the exception.</summary>
    public Exception? Failure => Volatile.Read(ref _failure);

    /// <summary>Counts the calls of the handler.</summary>
    public long Call { get; private set; }

    /// <summary>The partition of the records that the handler has; null if they are of several.</summary>
    public TopicPartition? Input { get; private set; }

    /// <summary>Whether the handler's record was a dead letter, and so has not come through <see cref="Input"/> this time.</summary>
    public bool IsRedriven { get; private set; }

    /// <summary>Runs the handlers, which alone see the transaction's writes.</summary>
    /// <param name="producer">The producer of the open transaction; null if it is not one of this library.</param>
    /// <param name="handle">Calls <see cref="BeginCall"/> before each call of a handler.</param>
    public async Task RunAsync(IWatchedProducer? producer, Func<Task> handle)
    {
        _producer = producer;
        producer?.Watcher = this;
        (Ambient.Value, _isHandling) = (this, true);
        try
        {
            await handle().ConfigureAwait(false);
        }
        catch (Exception thrown) when (Failure is { } cause && cause != thrown)
        {
            // The handler has wrapped the failure, or has failed because of it.
            ExceptionDispatchInfo.Throw(cause);
        }
        finally
        {
            _isHandling = false;
        }

        if (Failure is { } caught)
        {
            ExceptionDispatchInfo.Throw(caught);
        }
    }

    public void BeginCall(TopicPartition? input, bool isRedriven = false) => (Call, Input, IsRedriven) = (Call + 1, input, isRedriven);

    /// <summary>Keeps the transaction from committing, and returns the exception to throw.</summary>
    public Exception Fail(Exception failure)
    {
        Interlocked.CompareExchange(ref _failure, failure, null);
        return failure;
    }

    /// <summary>Returns null for a table that is new to the service.</summary>
    public ITableUse? Find(ISharedTable table) => session.Find(table);

    /// <summary>Returns null for a table in another cluster.</summary>
    /// <param name="table">A table that is ready.</param>
    /// <param name="isCurrent">Whether the table needs no wait even if it is new to the service.</param>
    /// <exception cref="RepeatException">The table is new to the service, which now waits for it.</exception>
    public ITableUse? UseOf(ISharedTable table, bool isCurrent)
    {
        if (session.Find(table) is { } use)
        {
            return use;
        }

        if (session.Join(table, isCurrent) && !isCurrent)
        {
            throw Fail(new RepeatException($"its handler uses the table of {table.Topic}, which first has to be current"));
        }

        return session.Find(table);
    }

    /// <summary>Sends a record that one table has serialized. The other tables of the topic see it too.</summary>
    public void Send(ITableUse sender, RecordScratch record, object? receiver)
    {
        string topic = sender.Table.Topic;
        IWatchedProducer producer = _producer ?? throw Fail(new InvalidOperationException(
            $"The table of {topic} can write only if the service's TransactionalProducer is a KafkaProducer, or wraps one."));
        producer.Send(topic, record, Show(topic, record, receiver, sender));
    }

    public bool Watches(string topic)
    {
        foreach (ITableUse use in session.Uses)
        {
            if (use.Table.Topic == topic)
            {
                return true;
            }
        }

        return false;
    }

    public object? OnSend(string topic, RecordScratch record, object? receiver) => Show(topic, record, receiver, sender: null);

    /// <summary>Call once the brokers have confirmed the commit.</summary>
    public void OnCommitted() => End(isCommitted: true);

    public void Dispose() => End(isCommitted: false);

    private object? Show(string topic, RecordScratch record, object? receiver, ITableUse? sender)
    {
        foreach (ITableUse use in session.Uses)
        {
            // A table that has failed or was disposed has no readers.
            if (use != sender && use.Table.Topic == topic && use.Table.IsReady)
            {
                receiver = use.OnSend(this, record, receiver);
            }
        }

        return receiver;
    }

    private void End(bool isCommitted)
    {
        if (_ended.TrySetResult())
        {
            _producer?.Watcher = null;
            session.OnEnded(isCommitted);
        }
    }
}
