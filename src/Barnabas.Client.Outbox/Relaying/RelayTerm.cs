using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Errors;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>
/// Relays for one tenure of the lease: reads a batch, commits it as a Kafka transaction, and deletes it. Rows are read only after the
/// producer has fenced all others, and its commit fails if it has been fenced since. So no relay can commit rows that it read before another one's commit,
/// however long it was paused. Used by one loop; <see cref="HasStarted"/> and <see cref="Problem"/> may be read from any thread.
/// </summary>
internal sealed class RelayTerm(
    OutboxDatabase database,
    string holder,
    OutboxRelayOptions options,
    ProducerOptions producerOptions,
    RelayWakeup wakeup,
    RelayMetrics metrics,
    ILogger logger)
{
    private readonly RelayProducer _producer = new(database, holder, producerOptions, logger);
    private readonly PartitionWatch _watch = new(producerOptions.Time);
    private readonly RowCompletion _completion = new(database, holder, producerOptions);
    private readonly OrderedReader _reader = new();
    private readonly TimeProvider _time = producerOptions.Time;
    private readonly TimeSpan _deliveryTimeout = TimeSpan.FromMilliseconds(producerOptions.EffectiveDeliveryTimeoutMs);

    /// <summary>The topics that are missing or forbidden, each with a task that completes when it is worth trying again.</summary>
    private readonly Dictionary<string, (string Reason, Task<bool> Retry)> _suspended = [];
    private readonly BatchParts _parts = new();
    private readonly Waits _waits = new(producerOptions.Time);

    /// <summary>The time of the last commit, or of the last moment without a suspended topic.</summary>
    private long _progressAt;
    private volatile string? _problem;
    private volatile bool _hasStarted;

    public bool HasStarted => _hasStarted;

    public string? Problem =>
        IdProblem ?? (_waits.Overdue is { } wait ? $"The relay {wait.Description}. {_problem}".TrimEnd() : _problem);

    /// <inheritdoc cref="RelayProducer.Problem"/>
    public string? IdProblem => _producer.Problem;

    private HeldPartitions Held => field ??= new(database, holder, _producer, _watch, _time, logger);

    private BatchSender Sender => field ??= new(_producer, _watch, _time);

    /// <param name="stopping">Ends the term after the current batch.</param>
    /// <param name="cancellation">Ends it at once.</param>
    public async Task RunAsync(CancellationToken stopping, CancellationToken cancellation)
    {
        using var idle = CancellationTokenSource.CreateLinkedTokenSource(stopping, cancellation);
        try
        {
            await StartAsync(idle.Token).ConfigureAwait(false);

            // If this instance was paused after it took the lease, it has just fenced its successor, which will start over.
            if (!await database.RunAsync(context => LeaseTable.RenewAsync(context, holder, cancellation)).ConfigureAwait(false))
            {
                throw new LeaseLostException();
            }

            while (true)
            {
                idle.Token.ThrowIfCancellationRequested();
                Task saved = wakeup.Next;
                List<OutboxRow> batch = _parts.Take() ?? await ReadAsync(cancellation).ConfigureAwait(false);
                if (batch.Count > 0)
                {
                    await RelayAsync(batch, cancellation).ConfigureAwait(false);
                }

                string[] reasons = [.. _suspended.Values.Select(static topic => topic.Reason), .. Held.Reasons];
                _problem = reasons.Length == 0 ? null : string.Join(' ', reasons);
                _hasStarted = true;
                if (batch.Count == 0)
                {
                    _producer.OnNotWaiting();
                    await saved.WaitAsync(options.PollInterval, _time, idle.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
        finally
        {
            // An open transaction is aborted here if the brokers respond, and otherwise by the next relay's start.
            await _producer.Current.CloseAsync(options.RetryDelay).ConfigureAwait(false);
        }
    }

    /// <summary>If the ACLs refuse the id that the first relay has made up, the relay takes one within the prefix of a topic that it writes to.</summary>
    private async Task StartAsync(CancellationToken cancellation)
    {
        try
        {
            await _producer.StartAsync(cancellation).ConfigureAwait(false);
        }
        catch (KafkaException refusal) when (refusal.Code == ErrorCode.TransactionalIdAuthorizationFailed && _producer.HasDefaultId)
        {
            List<OutboxRow> rows;
            Task<List<OutboxRow>> Read(DbContext context) => RecordTable.ReadAsync(context, new RowFilter([]), options.MaxBatchRecords, cancellation);
            while ((rows = await database.RunAsync(Read).ConfigureAwait(false)).Count == 0)
            {
                await Task.Delay(options.PollInterval, _time, cancellation).ConfigureAwait(false);
            }

            if (!await _producer.TryNameAfterAsync(rows.Select(static row => row.Topic).Distinct(), cancellation).ConfigureAwait(false))
            {
                throw;
            }
        }
    }

    private async Task<List<OutboxRow>> ReadAsync(CancellationToken cancellation)
    {
        using Waits.Call reading = _waits.Begin("read the table kafka_outbox");
        if (_suspended.Count == 0)
        {
            _progressAt = _time.GetTimestamp();
        }
        else if (_time.GetElapsedTime(_progressAt) > _deliveryTimeout)
        {
            // Topics also look missing to an instance that cannot reach the brokers, so let another instance try.
            throw new KafkaTimeoutException($"No record has been relayed within delivery.timeout.ms. {_problem}");
        }

        await Held.ReleaseAsync(cancellation).ConfigureAwait(false);
        foreach (var (topic, (reason, retry)) in _suspended.Where(static topic => topic.Value.Retry.IsCompleted).ToArray())
        {
            // A suspended topic is tried with one record, so that a failure aborts no records of other topics.
            List<OutboxRow> first = await ReadAsync(new RowFilter([], topic), 1, cancellation).ConfigureAwait(false);
            if (first.Count == 0)
            {
                _suspended.Remove(topic);
            }
            else if (await retry.ConfigureAwait(false))
            {
                return first;
            }
            else
            {
                Suspend(topic, reason, cancellation);
            }
        }

        return await ReadAsync(new RowFilter([.. _suspended.Keys]), options.MaxBatchRecords, cancellation).ConfigureAwait(false);
    }

    private Task<List<OutboxRow>> ReadAsync(RowFilter filter, int count, CancellationToken cancellation) =>
        database.RunAsync(context => _reader.ReadAsync(context, filter, count, cancellation));

    private async Task RelayAsync(List<OutboxRow> batch, CancellationToken cancellation)
    {
        if (SchemaNotes.AreIn(batch[0]))
        {
            using Waits.Call completing = _waits.Begin("get the ids of its schemas");
            if (await _completion.RunAsync(batch, cancellation).ConfigureAwait(false) is { } incomplete)
            {
                await SetAsideAsync(batch[0], incomplete, cancellation).ConfigureAwait(false);
            }

            return;
        }

        batch = [.. batch.TakeWhile(static row => !SchemaNotes.AreIn(row))];
        if (!await CheckTopicsAsync(batch, cancellation).ConfigureAwait(false))
        {
            return;
        }

        ClusterClient cluster = _producer.Current.Cluster;
        await _watch.LearnAsync(cluster, batch.Select(static row => row.Topic).Distinct(), isStalled: false).ConfigureAwait(false);
        ClusterView view = cluster.View;
        batch = await Held.HoldAsync(batch, view, cancellation).ConfigureAwait(false);
        if (batch.Count == 0)
        {
            return;
        }

        if (_parts.RefusalOf(batch) is { } refusal)
        {
            await SetAsideAsync(batch[0], refusal, cancellation).ConfigureAwait(false);
            return;
        }

        switch (await SendAsync(batch, view, cancellation).ConfigureAwait(false))
        {
            case { Suspects.Count: 0 } failure:
                RelayLog.Aborted(logger, batch.Count, failure.Error.Message);
                // Read again, because the partitions that were chosen for the rows may be gone.
                _parts.Remove(static _ => true);
                return;
            case { Refused.Count: > 0 } failure:
                _parts.Separate(batch, failure.Refused);
                return;
            case { } failure when batch.Count > 1:
                _parts.Split(batch, failure.Suspects);
                return;
            case { } failure:
                await SetAsideAsync(batch[0], failure.Error, cancellation).ConfigureAwait(false);
                return;
        }

        await CommitAsync(cancellation).ConfigureAwait(false);
        metrics.OnCommitted(_time.GetUtcNow().ToUnixTimeMilliseconds() - batch.Min(static row => row.AddedAt));
        await DeleteAsync([.. batch.Select(static row => row.Id)], cancellation).ConfigureAwait(false);
        _progressAt = _time.GetTimestamp();
        _suspended.Remove(batch[0].Topic);
        _reader.OnDone(batch);
    }

    /// <summary>Finds missing topics before a transaction begins, so that they abort no other records.</summary>
    private async Task<bool> CheckTopicsAsync(List<OutboxRow> batch, CancellationToken cancellation)
    {
        foreach (OutboxRow row in batch.DistinctBy(static row => row.Topic))
        {
            try
            {
                await _producer.Current.PartitionsForAsync(row.Topic, cancellation).ConfigureAwait(false);
            }
            catch (KafkaException failure)
                when (failure is KafkaTimeoutException || failure.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.InvalidTopicException)
            {
                _parts.PutBack([.. batch]);
                await SetAsideAsync(row, failure, cancellation).ConfigureAwait(false);
                return false;
            }
        }

        return true;
    }

    private async Task<BatchFailure?> SendAsync(List<OutboxRow> batch, ClusterView view, CancellationToken cancellation)
    {
        using Waits.Call sending = _waits.Begin($"write to {string.Join(", ", batch.Select(static row => row.Topic).Distinct())}");
        return await Sender.SendAsync(batch, view, cancellation).ConfigureAwait(false);
    }

    private async Task CommitAsync(CancellationToken cancellation)
    {
        using Waits.Call committing = _waits.Begin("commit its transaction");

        // A successor that had to leave this id behind has not fenced it. If the lease is still ours, the batch is in the
        // log before anything that a successor writes.
        if (!await database.RunAsync(context => LeaseTable.IsHeldAsync(context, holder, cancellation)).ConfigureAwait(false))
        {
            throw new LeaseLostException();
        }

        long started = _time.GetTimestamp();
        while (true)
        {
            try
            {
                await _producer.Current.CommitTransactionAsync(cancellation).ConfigureAwait(false);
                return;
            }
            catch (KafkaTimeoutException late) when (_time.GetElapsedTime(started) < _deliveryTimeout)
            {
                // Giving up without the outcome may duplicate the batch, so wait for it again.
                _problem = late.Message;
            }
        }
    }

    /// <summary>Retries for as long as the lease lasts, because rows that stay are sent again.</summary>
    private async Task DeleteAsync(long[] ids, CancellationToken cancellation)
    {
        using Waits.Call deleting = _waits.Begin("delete the rows that it has sent");
        while (true)
        {
            try
            {
                if (await database.RunAsync(context => RecordTable.DeleteAsync(context, ids, holder, cancellation)).ConfigureAwait(false) > 0
                    || await database.RunAsync(context => LeaseTable.RenewAsync(context, holder, cancellation)).ConfigureAwait(false))
                {
                    return;
                }

                throw new LeaseLostException();
            }
            catch (Exception failure) when (failure is not LeaseLostException && !cancellation.IsCancellationRequested)
            {
                (_problem, _hasStarted) = (failure.Message, true);
                RelayLog.Failed(logger, failure);
                await Task.Delay(options.RetryDelay, _time, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Holds back a row and those that must follow it. All earlier rows of its topic have left the batch.</summary>
    private async Task SetAsideAsync(OutboxRow row, KafkaException failure, CancellationToken cancellation)
    {
        if (!BatchFailure.IsAboutRecord(failure.Code))
        {
            if (!_suspended.ContainsKey(row.Topic))
            {
                RelayLog.TopicSuspended(logger, row.Topic, failure.Message);
            }

            Suspend(row.Topic, $"The records for {row.Topic} are waiting: {failure.Message}", cancellation);
            _parts.Remove(later => later.Topic == row.Topic);
            return;
        }

        if (row.KeyHash == RecordTable.Unordered)
        {
            _reader.OnDone([row]);
        }

        _parts.Remove(later => later.Id == row.Id || (later.KeyHash == row.KeyHash && row.KeyHash != RecordTable.Unordered));
        if (await database.RunAsync(context => RecordTable.RefuseAsync(context, row.Id, failure.Code, failure.Message, holder, cancellation))
            .ConfigureAwait(false) > 0)
        {
            RelayLog.Refused(logger, row.Id, row.Topic, failure.Message);
            metrics.OnRefused(row.Topic, failure.Code);
        }
    }

    private void Suspend(string topic, string reason, CancellationToken cancellation) => _suspended[topic] = (reason, ExistsLaterAsync(topic, cancellation));

    /// <summary>Runs in the background, so that the other topics do not wait for the metadata of a missing one.</summary>
    private async Task<bool> ExistsLaterAsync(string topic, CancellationToken cancellation)
    {
        try
        {
            await Task.Delay(options.RetryDelay, _time, cancellation).ConfigureAwait(false);
            await _producer.Current.Cluster.RefreshAsync(cancellation).ConfigureAwait(false);
            await _producer.Current.PartitionsForAsync(topic, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            return false;
        }
    }
}
