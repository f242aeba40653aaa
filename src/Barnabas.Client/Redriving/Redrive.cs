using System.Runtime.CompilerServices;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Fetching;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using DeadLetter = Barnabas.Client.Consuming.ConsumerRecord<byte[]?, byte[]?>;

namespace Barnabas.Client.Redriving;

/// <summary>
/// Puts the records of a dead-letter topic back, for <c>barnabas redrive</c> and the console. The copies and the progress in the group <see cref="Id"/> are
/// committed in the same transactions, so a redrive leaves out what earlier ones have sent, and fences one that still runs. The caller chooses the one topic that
/// is written to: headers never do, because they can be forged.
/// </summary>
/// <param name="admin">The user's admin client.</param>
/// <param name="options">The options of that client, from which the consumer and the producer take the connection and the login.</param>
/// <param name="topic">The dead-letter topic.</param>
internal sealed class Redrive(IAdminClient admin, AdminOptions options, string topic)
{
    /// <summary>The largest record, before compression, that a service moves to its dead letters and a redrive puts back.</summary>
    public const int MaxRecordBytes = 100 * 1024 * 1024;

    private const int RecordsPerTransaction = 500, BytesPerTransaction = 512 << 10, FetchBytes = 4 << 20;

    /// <summary>The id of both the group and the transactions. It lies within every prefix that the topic does.</summary>
    public string Id { get; } = DeadLetterNames.GroupOf(topic);

    public RedriveChoice Choice { get; init; } = new();

    /// <summary>A plan ends early when it has searched for this long.</summary>
    public TimeSpan MaxSearch { get; init; } = TimeSpan.MaxValue;

    /// <summary>A plan or a run ends early when it has this many records or bytes.</summary>
    public (long Records, long Bytes) Limit { get; init; } = (long.MaxValue, long.MaxValue);

    /// <summary>Decompresses each batch, and may refuse it before a record is copied. Null for the consumer's own way.</summary>
    public FetchedRecords.BatchOpener? OpenBatch { get; init; }

    /// <summary>For a run: the <see cref="RedrivePlan.IsCut"/> of its plan. If null, a run that reaches its limit counts as cut.</summary>
    public bool? IsCut { get; init; }

    /// <summary>The number of records whose transactions have committed. It stays valid after a failure.</summary>
    public long Copied { get; private set; }

    /// <summary>Reads the chosen records, up to the present end of the topic. Changes nothing.</summary>
    public async Task<RedrivePlan> PlanAsync(CancellationToken cancellation)
    {
        DeadLetterPartition[] partitions = await FindAsync(isStable: false, cancellation).ConfigureAwait(false);
        RedrivePlan plan = new(topic)
        {
            ContinuesRepeat = partitions.Any(partition => ResumesAt(partition) is not null),
            Offline = [.. partitions.Where(IsLeftOut).Select(static partition => partition.Index)],
        };
        long began = options.Time.GetTimestamp(), bytes = 0;
        await foreach (var (record, from, isChosen) in ReadAsync(partitions, ends: null, cancellation).ConfigureAwait(false))
        {
            bool isFull = isChosen && (plan.Records >= Limit.Records || bytes >= Limit.Bytes);
            if (isFull || options.Time.GetElapsedTime(began) > MaxSearch)
            {
                plan.IsCut = true;
                break;
            }

            RedriveProgress progress = partitions[record.Partition].Progress;
            if (isChosen && LacksCopy(record))
            {
                plan.WithoutCopy++;
            }
            else if (isChosen)
            {
                bool wasSent = progress.Contains(record.Offset);
                plan.Add(record, isOld: !wasSent && record.Timestamp < progress.UnknownBeforeMs);
                plan.Repeated += wasSent ? 1 : 0;
                progress.AddSent(from, record.Offset + 1);
                bytes += SizeOf(record);
            }
        }

        if (!plan.IsCut && !Choice.IsPartial)
        {
            // The markers after a partition's last record must not count as waiting for good.
            Array.ForEach([.. plan.Ends.Keys], index => plan.Ends[index] = partitions[index].End);
        }

        // A choice that cannot be remembered is refused before anything is sent.
        _ = OffsetsOf(partitions);
        return plan;
    }

    /// <summary>What has been put back of each partition.</summary>
    public Task<DeadLetterPartition[]> ProgressAsync(CancellationToken cancellation) => FindAsync(isStable: false, cancellation);

    /// <summary>Checks that a topic exists and that the user may write to it.</summary>
    /// <exception cref="KafkaException">Records cannot be put there.</exception>
    public async Task CheckTargetAsync(string target, CancellationToken cancellation)
    {
        TopicDescription found = await DescribeAsync(target, cancellation).ConfigureAwait(false);
        if (target == topic || found.IsInternal)
        {
            string kind = found.IsInternal ? "an internal topic" : "the dead-letter topic itself";
            throw new KafkaException(ErrorCode.InvalidTopicException, $"{target} is {kind}: choose another topic.");
        }

        if (found.AuthorizedOperations is { } allowed && !allowed.Contains(AclOperation.Write))
        {
            throw new KafkaException(ErrorCode.TopicAuthorizationFailed, $"Putting records into {target} needs the Write permission on that topic.");
        }
    }

    /// <summary>Copies the keys, values and headers of the chosen records before <paramref name="ends"/>.</summary>
    /// <param name="ends">The <see cref="RedrivePlan.Ends"/> of a plan.</param>
    /// <param name="target">The topic to write to.</param>
    /// <param name="cancellation">Takes effect between transactions, because consumers with read_uncommitted would see the copies of an aborted one.</param>
    public async Task RunAsync(IReadOnlyDictionary<int, long> ends, string target, CancellationToken cancellation)
    {
        await CheckTargetAsync(target, cancellation).ConfigureAwait(false);

        // The broker decides how large a record may be.
        ProducerOptions producing = options.Connect(new ProducerOptions
        {
            TransactionalId = Id,
            MaxRequestSize = int.MaxValue,
            BufferMemory = MaxRecordBytes,
        });
        await using KafkaProducer<byte[]?, byte[]?> producer = new(producing);
        await producer.InitTransactionsAsync(cancellation).ConfigureAwait(false);

        // Only now are the offsets final: an earlier redrive is fenced, and its last transaction has ended.
        DeadLetterPartition[] partitions = await FindAsync(isStable: true, cancellation).ConfigureAwait(false);
        List<DeadLetter> batch = [];
        long batchBytes = 0, bytes = 0;
        bool hasReachedEnds = true;
        if (Choice.StartsOver)
        {
            ForgetRepeat(partitions);
        }

        await foreach (var (record, from, isChosen) in ReadAsync(partitions, ends, cancellation).ConfigureAwait(false))
        {
            if (!isChosen || LacksCopy(record))
            {
                continue;
            }

            if (Copied + batch.Count >= Limit.Records || bytes >= Limit.Bytes)
            {
                hasReachedEnds = false;
                break;
            }

            // A large record gets a transaction of its own, so that no others are aborted if the broker refuses it.
            long size = SizeOf(record);
            if (batch.Count == RecordsPerTransaction || batchBytes + size > BytesPerTransaction)
            {
                NoteRepeat(batch, partitions);
                await CopyAsync(producer, batch, target, partitions).ConfigureAwait(false);
                batchBytes = 0;
            }

            RedriveProgress progress = partitions[record.Partition].Progress;
            progress.AddSent(from, record.Offset + 1);
            progress.UnknownBeforeMs = Choice.IsPartial ? progress.UnknownBeforeMs : 0;
            batch.Add(record);
            (batchBytes, bytes) = (batchBytes + size, bytes + size);
        }

        bool isCut = IsCut ?? (Copied + batch.Count >= Limit.Records || bytes >= Limit.Bytes);
        if (hasReachedEnds && !isCut && !partitions.Any(IsLeftOut))
        {
            ForgetRepeat(partitions);
        }
        else
        {
            NoteRepeat(batch, partitions);
        }

        DeadLetterPartition[] planned = [.. partitions.Where(partition => Choice.Includes(partition.Index) && ends.ContainsKey(partition.Index))];
        if (hasReachedEnds && !Choice.IsPartial)
        {
            Array.ForEach(planned, partition => partition.Progress.Add(0, Math.Min(ends[partition.Index], partition.End)));
        }

        await CopyAsync(producer, batch, target, partitions).ConfigureAwait(false);
        if (Array.Find(planned, IsLeftOut) is { } lost)
        {
            throw new KafkaException(
                ErrorCode.LeaderNotAvailable,
                $"The redrive has put back {Copied} records, but none of {lost.Progress.Partition}, whose leader cannot be reached. Run it again later.");
        }
    }

    /// <summary>Sends a record in place of one dead letter, which then counts as put back.</summary>
    /// <param name="producer">A new producer with the transactional id <see cref="Id"/>.</param>
    /// <param name="letter">Where the dead letter is.</param>
    /// <param name="send">Sends the record with that producer.</param>
    /// <param name="cancellation">Takes effect only before the transaction.</param>
    /// <returns>Null if nothing was sent, because the dead letter was put back before and <see cref="Choice"/> does not repeat records.</returns>
    public async Task<RecordMetadata?> ReplaceAsync(
        KafkaProducer<byte[]?, byte[]?> producer, (int Partition, long Offset) letter, Func<Task<RecordMetadata>> send, CancellationToken cancellation)
    {
        await producer.InitTransactionsAsync(cancellation).ConfigureAwait(false);
        DeadLetterPartition[] partitions = await FindAsync(isStable: true, cancellation).ConfigureAwait(false);
        if (partitions.ElementAtOrDefault(letter.Partition) is { IsOffline: true })
        {
            throw new KafkaException(ErrorCode.LeaderNotAvailable, $"The leader of partition {letter.Partition} of {topic} cannot be reached.");
        }

        if (partitions.ElementAtOrDefault(letter.Partition) is not { } found || letter.Offset < found.First || letter.Offset >= found.End)
        {
            throw new KafkaException(ErrorCode.OffsetOutOfRange, $"Partition {letter.Partition} of {topic} has no committed offset {letter.Offset}.");
        }

        if (found.Progress.Contains(letter.Offset) && !Choice.Again)
        {
            return null;
        }

        found.Progress.AddSent(letter.Offset, letter.Offset + 1);
        await using var transaction = producer.BeginTransaction();
        await transaction.SendOffsetsAsync(OffsetsOf(partitions), new(Id), CancellationToken.None).ConfigureAwait(false);
        RecordMetadata place = await send().ConfigureAwait(false);
        await transaction.CommitAsync(CancellationToken.None).ConfigureAwait(false);
        return place;
    }

    private static bool LacksCopy(DeadLetter record) =>
        record is { Key: null, Value: null } && DeadLetterNames.MeanNoCopy(record.Headers.Select(static header => header.Key));

    /// <summary>Repeats the offsets of partitions that have not changed, which keeps them from expiring.</summary>
    private static Dictionary<TopicPartition, OffsetAndMetadata> OffsetsOf(DeadLetterPartition[] partitions) => partitions
        .Select(static partition => partition.Progress)
        .Where(static progress => progress.IsUsed)
        .ToDictionary(static progress => progress.Partition, static progress => progress.Save());

    /// <summary>A dead letter may have fitted only with its codec. A large one without a codec may need one for its target.</summary>
    private static CompressionCodec CodecOf(DeadLetter record) =>
        record.Codec == CompressionCodec.None && SizeOf(record) > BytesPerTransaction ? CompressionCodec.Lz4 : record.Codec;

    private static long SizeOf(DeadLetter record) =>
        (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0) + record.Headers.Sum(static header => 2L + header.Key.Length + (header.Value?.Length ?? 0));

    private bool IsLeftOut(DeadLetterPartition partition) => partition.IsOffline && Choice.Includes(partition.Index);

    /// <summary>The offset at which this repeat has stopped before; null if it begins anew, or is no repeat.</summary>
    private long? ResumesAt(DeadLetterPartition partition) =>
        Choice is { Again: true, StartsOver: false } && partition.Progress.Repeat is var (id, next) && id == Choice.RepeatId ? next : null;

    /// <summary>Lets the batch's transaction store how far a repeat has come.</summary>
    private void NoteRepeat(List<DeadLetter> batch, DeadLetterPartition[] partitions)
    {
        if (Choice.Again)
        {
            long id = Choice.RepeatId;
            batch.ForEach(record => partitions[record.Partition].Progress.Repeat = (id, record.Offset + 1));
        }
    }

    private void ForgetRepeat(DeadLetterPartition[] partitions)
    {
        foreach (var partition in partitions.Where(partition => Choice.Again && partition.Progress.Repeat?.Id == Choice.RepeatId))
        {
            partition.Progress.Repeat = null;
        }
    }

    /// <summary>Copies a batch in one transaction, and empties it.</summary>
    private async Task CopyAsync(KafkaProducer<byte[]?, byte[]?> producer, List<DeadLetter> batch, string target, DeadLetterPartition[] partitions)
    {
        if (batch.Count == 0)
        {
            return;
        }

        List<Task> copies = [];
        try
        {
            await using var transaction = producer.BeginTransaction();

            // The offsets go first, so that nothing is written for a user who may not commit them.
            await transaction.SendOffsetsAsync(OffsetsOf(partitions), new(Id)).ConfigureAwait(false);
            CompressionCodec codec = CodecOf(batch.MaxBy(SizeOf)!);
            foreach (DeadLetter record in batch)
            {
                var copy = new ProducerRecord<byte[]?, byte[]?>(target, null, null, record.Key, record.Value, new Headers(record.Headers));
                copies.Add(((ICopyingProducer)producer).CopyAsync(copy, codec, CancellationToken.None));
            }

            await Task.WhenAll(copies).ConfigureAwait(false);
            await transaction.CommitAsync().ConfigureAwait(false);
        }
        catch (KafkaException failure)
        {
            throw RedriveFailure.Of(failure, batch, copies, Copied);
        }

        Copied += batch.Count;
        batch.Clear();
    }

    /// <summary>
    /// Reads the records that may be chosen. No record waits between From and a record's offset, so markers, aborted records and
    /// dead letters without a copy leave no holes in the progress.
    /// </summary>
    private async IAsyncEnumerable<(DeadLetter Record, long From, bool IsChosen)> ReadAsync(
        DeadLetterPartition[] partitions, IReadOnlyDictionary<int, long>? ends, [EnumeratorCancellation] CancellationToken cancellation)
    {
        (TopicPartition Partition, long Start, long End)[] ranges =
        [
            .. from state in partitions
               let id = state.Progress.Partition
               let end = Math.Min(state.End, ends?.GetValueOrDefault(id.Partition) ?? long.MaxValue)
               let start = Choice.Again ? Math.Max(state.First, ResumesAt(state) ?? 0) : state.Progress.Start
               let range = Choice.Narrow(id.Partition, start, end)
               select (id, range.Start, range.End),
        ];
        long[] froms = Array.ConvertAll(ranges, static range => range.Start);
        await foreach (DeadLetter record in DeadLetterReader.ReadAsync(ConsumerOptions(), ranges, cancellation).ConfigureAwait(false))
        {
            bool wasSent = partitions[record.Partition].Progress.Contains(record.Offset);
            bool isChosen = (Choice.Again || !wasSent) && Choice.Takes(record);
            yield return (record, froms[record.Partition], isChosen);
            if (!isChosen && !wasSent && !LacksCopy(record))
            {
                froms[record.Partition] = record.Offset + 1;
            }
        }
    }

    /// <summary>With <paramref name="isStable"/>, waits for the offsets of an open transaction.</summary>
    private async Task<DeadLetterPartition[]> FindAsync(bool isStable, CancellationToken cancellation)
    {
        TopicDescription described = await DescribeAsync(topic, cancellation).ConfigureAwait(false);
        return await new RedriveLedger(admin, options.Time, topic).FindAsync(described, isStable, cancellation).ConfigureAwait(false);
    }

    private async Task<TopicDescription> DescribeAsync(string name, CancellationToken cancellation)
    {
        var found = (await admin.DescribeTopicsAsync([name], new() { IncludeAuthorizedOperations = true }, cancellation).ConfigureAwait(false))[name];
        return found.IsSuccess ? found.Value : throw found.Error.Told($"{name}: {found.Error.Code.Facts.Message}");
    }

    /// <summary>Retention may delete records while they are read, so the consumer continues at the earliest one.</summary>
    private ConsumerOptions ConsumerOptions() => options.Connect(new ConsumerOptions
    {
        IsolationLevel = IsolationLevel.ReadCommitted,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        EnableAutoCommit = false,
        FetchMaxBytes = FetchBytes,
        FetchMaxWaitMs = 20,
        DefaultApiTimeoutMs = options.DefaultApiTimeoutMs,
        OpenBatch = OpenBatch,

        // A poll copies all its records before any of them counts towards the limit.
        MaxPollRecords = 1,
    });
}
