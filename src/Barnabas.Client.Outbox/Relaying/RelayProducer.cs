using Barnabas.Client.Errors;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>
/// The producer of a term. If a partition fails after it has joined a transaction, the <c>transactional.id</c> is unusable
/// until the partition is back, so the relay moves to a new one. That keeps the order: no relay commits records that it
/// wrote after losing the lease, and later ones find the new id there. Used by the relay's loop only.
/// </summary>
internal sealed class RelayProducer(OutboxDatabase database, string holder, ProducerOptions options, ILogger logger)
{
    /// <summary>Separates the original id from the suffix of a replacement.</summary>
    private const string Separator = ".next-";

    private const int SuffixLength = 8;
    private const string DefaultPrefix = "kafka-outbox-";

    /// <summary>Leaves room for the suffixes in the column of the id.</summary>
    private const int MaxTopicPart = 200;

    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(2);

    private string _id = options.TransactionalId!;
    private volatile string? _problem;

    /// <summary>Why the relay has to wait for its id; null if it does not. May be read from any thread.</summary>
    public string? Problem => _problem;

    public KafkaProducer<byte[]?, byte[]?> Current { get; private set; } = new(options);

    public bool HasDefaultId => _id.StartsWith(DefaultPrefix, StringComparison.Ordinal) && Guid.TryParse(OriginalOf(_id)[DefaultPrefix.Length..], out _);

    public static string NewId() => $"{DefaultPrefix}{Guid.CreateVersion7():N}";

    public static string OriginalOf(string transactionalId) =>
        transactionalId.LastIndexOf(Separator, StringComparison.Ordinal) is >= 0 and var at && at + Separator.Length + SuffixLength == transactionalId.Length
            ? transactionalId[..at]
            : transactionalId;

    /// <summary>Fences the earlier relays, or leaves their id behind if their last transaction cannot end.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        try
        {
            await Current.InitTransactionsAsync(cancellation).ConfigureAwait(false);
        }
        catch (KafkaTimeoutException) when (Current.AwaitsEarlierTransaction)
        {
            if (!await TryReplaceAsync("One of its partitions takes no writes.", cancellation).ConfigureAwait(false))
            {
                throw;
            }
        }
    }

    /// <summary>The brokers have taken records, or there are none to send.</summary>
    public void OnNotWaiting() => _problem = null;

    /// <summary>Gives up the open transaction together with its id. Returns false if the brokers grant no other id.</summary>
    public async Task<bool> TryReplaceAsync(string cause, CancellationToken cancellation)
    {
        string id = OriginalOf(_id) + Separator + Guid.CreateVersion7().ToString("N")[^SuffixLength..];
        if (await TryUseAsync(id, cancellation).ConfigureAwait(false) is not { } failure)
        {
            RelayLog.IdReplaced(logger, id);
            return true;
        }

        RelayLog.IdRefused(logger, id, failure.Message);
        string remedy = failure.Code == ErrorCode.TransactionalIdAuthorizationFailed
            ? $"Grant Write on the transactional.id {OriginalOf(id)} as a prefix, so that the relay can go on with another."
            : $"The relay gets no other transactional.id: {failure.Message}";
        _problem = $"All records wait for a transaction that cannot end. {cause} {remedy}";
        return false;
    }

    /// <summary>Moves to an id that begins with one of the topics. Returns false if the brokers grant none.</summary>
    public async Task<bool> TryNameAfterAsync(IEnumerable<string> topics, CancellationToken cancellation)
    {
        foreach (string topic in topics)
        {
            string id = $"{topic[..Math.Min(topic.Length, MaxTopicPart)]}.outbox-{Guid.CreateVersion7():N}";
            if (await TryUseAsync(id, cancellation).ConfigureAwait(false) is null)
            {
                RelayLog.Active(logger, _id);
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns null if the id is now in use, and stored in the lease.</summary>
    private async Task<KafkaException?> TryUseAsync(string id, CancellationToken cancellation)
    {
        var next = new KafkaProducer<byte[]?, byte[]?>(options with { TransactionalId = id });
        KafkaProducer<byte[]?, byte[]?> unused = next;
        try
        {
            await next.InitTransactionsAsync(cancellation).ConfigureAwait(false);
            if (!await database.RunAsync(context => LeaseTable.ChangeIdAsync(context, holder, id, cancellation)).ConfigureAwait(false))
            {
                throw new LeaseLostException();
            }

            unused = Current;
            Current = next;
            _id = id;
            _problem = null;
            return null;
        }
        catch (KafkaException failure)
        {
            return failure;
        }
        finally
        {
            await unused.CloseAsync(AbortTimeout).ConfigureAwait(false);
        }
    }
}
