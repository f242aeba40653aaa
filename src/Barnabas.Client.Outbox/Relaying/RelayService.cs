using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Producing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>
/// Waits for the outbox's lease, and relays while it holds it. The lease only chooses the instance; the brokers' fencing keeps the order. Every failure is
/// retried: the relay gives up the lease and starts over, because the records are safe in the database meanwhile.
/// </summary>
internal sealed class RelayService(OutboxDatabase database, OutboxRelayOptions options, ProducerOptions defaults, ILogger logger)
    : BackgroundService
{
    /// <summary>The default of <c>max.block.ms</c> is at most this, because other topics wait that long when a topic turns out to be missing.</summary>
    private const long MaxBlockMs = 10_000;

    /// <summary>The same for <c>metadata.max.age.ms</c>, so that a partition that has failed rarely joins a transaction.</summary>
    private const int MaxMetadataAgeMs = 5_000;

    private readonly CancellationTokenSource _abort = new();
    private readonly RelayMetrics _metrics = new(database.Name);
    private readonly string _holder = $"{Environment.MachineName} {Environment.ProcessId} {Guid.CreateVersion7():N}";
    private readonly TimeProvider _time = defaults.Time;
    private IDisposable? _registration;
    private ProducerOptions _producer = defaults;
    private volatile string? _problem;
    private volatile RelayTerm? _term;

    public RelayWakeup Wakeup { get; } = new();

    public bool IsRunning => ExecuteTask is { IsCompleted: false };

    /// <summary>Why the relay is retrying; null if it works or stands by.</summary>
    public string? Problem => _term is { HasStarted: true } term ? term.Problem : _problem ?? _term?.Problem;

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        // Mistakes in the code or the configuration keep the host from starting.
        await database.RunAsync(static context => Task.FromResult(RecordTable.Of(context))).ConfigureAwait(false);
        _producer = _producer with { MaxBlockMs = Math.Min(_producer.MaxBlockMs, MaxBlockMs), TransactionalId = null };
        _producer = _producer with { MetadataMaxAgeMs = Math.Min(_producer.MetadataMaxAgeMs, MaxMetadataAgeMs) };
        _producer = options.Producer?.Invoke(_producer) ?? _producer;
        _producer = _producer with { KeySerializer = null, ValueSerializer = null, Acks = Acks.All, EnableIdempotence = true };

        // The relay flushes after its last row. With a linger time that is set, its first row does not leave in a request of its own.
        _producer = _producer with { LingerMs = _producer.EffectiveLingerMs };
        if (_producer.TransactionalId is { } shared && database.Tenant is { } tenant)
        {
            // The relays of two databases would fence each other.
            _producer = _producer with { TransactionalId = $"{shared}-{tenant.Name}" };
        }

        await new KafkaProducer<byte[]?, byte[]?>(_producer).CloseAsync(TimeSpan.FromMilliseconds(MaxBlockMs)).ConfigureAwait(false);
        _registration = new LocalWorker.Outbox(_producer, BacklogAsync).Register();
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Finishes the current batch, unless the host's shutdown timeout expires first.</summary>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        _registration?.Dispose();
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        await _abort.CancelAsync().ConfigureAwait(false);
    }

    public override void Dispose()
    {
        _registration?.Dispose();
        base.Dispose();
        _abort.Cancel();
        _metrics.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await RelayAsync(await AcquireAsync(stoppingToken).ConfigureAwait(false), stoppingToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                _problem = failure.Message;
                RelayLog.Failed(logger, failure);
                await Task.Delay(options.RetryDelay, _time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <inheritdoc cref="LocalWorker.Outbox.BacklogAsync"/>
    private async Task<string?> BacklogAsync(string? topic, CancellationToken cancellation)
    {
        try
        {
            int count = await database.RunAsync(context => RecordTable.CountAsync(context, topic, cancellation)).ConfigureAwait(false);
            int refused = count == 0 ? 0 : await database.RunAsync(context => RecordTable.CountRefusedAsync(context, cancellation)).ConfigureAwait(false);
            string? cause = refused > 0 ? $"{refused} refused" : Problem;
            return count == 0 ? null : $"the outbox of {database.Name} has {count} to send{(cause is null ? "" : $" ({cause})")}";
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            // The relay sends nothing from such a table either, and logs why. A test of a consumer may have no database at all.
            return topic is null ? $"the outbox of {database.Name} cannot be read ({failure.Message})" : null;
        }
    }

    private async Task<Lease> AcquireAsync(CancellationToken stopping)
    {
        string transactionalId = _producer.TransactionalId ?? RelayProducer.NewId();
        Lease? seen = null;
        long seenAt = 0;
        while (true)
        {
            Lease lease = await database.RunAsync(context => LeaseTable.ReadOrCreateAsync(context, transactionalId, stopping)).ConfigureAwait(false);
            if (lease != seen)
            {
                (seen, seenAt) = (lease, _time.GetTimestamp());
            }

            if (lease.Holder is not null && lease.Holder != _holder && _time.GetElapsedTime(seenAt) < options.LeaseTimeout)
            {
                _problem = null;
            }
            else if (await database.RunAsync(context => LeaseTable.TakeAsync(context, lease, _holder, _abort.Token)).ConfigureAwait(false))
            {
                return lease;
            }

            await Task.Delay(options.StandbyInterval, _time, stopping).ConfigureAwait(false);
        }
    }

    private async Task RelayAsync(Lease lease, CancellationToken stopping)
    {
        RelayLog.Active(logger, lease.TransactionalId);
        if (_producer.TransactionalId is { } configured && configured != RelayProducer.OriginalOf(lease.TransactionalId))
        {
            RelayLog.TransactionalIdIgnored(logger, configured, lease.TransactionalId);
        }

        using var held = CancellationTokenSource.CreateLinkedTokenSource(_abort.Token);
        Task renewing = RenewAsync(held);
        try
        {
            _term = new(database, _holder, options, _producer with { TransactionalId = lease.TransactionalId }, Wakeup, _metrics, logger);
            await _term.RunAsync(stopping, held.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (held.IsCancellationRequested || e is LeaseLostException)
        {
            if (!_abort.IsCancellationRequested)
            {
                RelayLog.LeaseLost(logger);
            }
        }
        catch (KafkaException failure) when (!stopping.IsCancellationRequested && _term?.IdProblem is { } cause)
        {
            _problem = cause;
            throw new KafkaException(failure.Code, cause, failure);
        }
        catch (Exception failure) when (!stopping.IsCancellationRequested)
        {
            // Before the term is gone, so that the health check never finds neither problem.
            _problem = failure.Message;
            throw;
        }
        finally
        {
            _term = null;
            await held.CancelAsync().ConfigureAwait(false);
            await renewing.ConfigureAwait(false);
            await TryWriteAsync(LeaseTable.ReleaseAsync, _abort.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Runs beside the relay, so that a slow batch does not cost the lease. Cancels <paramref name="held"/> when the lease is lost.</summary>
    private async Task RenewAsync(CancellationTokenSource held)
    {
        while (!held.IsCancellationRequested)
        {
            await Task.Delay(options.RenewalInterval, _time, held.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (await TryWriteAsync(LeaseTable.RenewAsync, held.Token).ConfigureAwait(false) == false)
            {
                await held.CancelAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns whether this instance held the lease; null if the database did not say.</summary>
    private async Task<bool?> TryWriteAsync(Func<DbContext, string, CancellationToken, Task<bool>> write, CancellationToken cancellation)
    {
        try
        {
            cancellation.ThrowIfCancellationRequested();
            return await database.RunAsync(context => write(context, _holder, cancellation)).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (!cancellation.IsCancellationRequested)
            {
                RelayLog.LeaseNotWritten(logger, failure);
            }

            return null;
        }
    }
}
