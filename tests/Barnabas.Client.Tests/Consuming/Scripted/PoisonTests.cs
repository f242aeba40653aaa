using System.Buffers.Binary;
using System.Text;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>Records that cannot be read.</summary>
public sealed class PoisonTests : ScriptedConsumers
{
    [Fact]
    public async Task Control_batch_that_compaction_has_emptied_is_skipped()
    {
        const short TransactionalControl = 0x30;
        Write(Partition, "replaced", "a");
        byte[] empty = Batch("")[..RecordBatchHeader.Size];
        BinaryPrimitives.WriteInt32BigEndian(empty.AsSpan(RecordBatchHeader.BatchLengthOffset), empty.Length - RecordBatchHeader.LogOverhead);
        BinaryPrimitives.WriteInt16BigEndian(empty.AsSpan(RecordBatchHeader.AttributesOffset), TransactionalControl);
        BinaryPrimitives.WriteInt32BigEndian(empty.AsSpan(RecordBatchHeader.RecordCountOffset), 0);
        RecordBatchStamp.RenewCrc(empty);
        Cluster.Next(ApiKey.Fetch, FakeReply.Change<FetchResponse>(response => response.Responses[0].Partitions[0].Records = new(empty)));
        await using var consumer = Reader(static options => options with { IsolationLevel = IsolationLevel.ReadCommitted });

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Damaged_batch_is_named_again_and_again_until_it_is_sought_past()
    {
        Write(Partition, "a", "b", "c");
        Damage(offset: 1);
        await using var consumer = Reader();

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        for (int i = 0; i < 2; i++)
        {
            var error = await FailAsync<RecordDeserializationException>(consumer);
            Assert.Equal((T0, 1L), (error.TopicPartition, error.Offset));
        }

        consumer.Seek(T0, 2);

        Assert.Equal(["c"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Damaged_batch_is_given_where_check_crcs_is_off()
    {
        Write(Partition, "a", "b", "c");
        Damage(offset: 1);
        await using var consumer = Reader(static options => options with { CheckCrcs = false });

        Assert.Equal(["a", "b", "c"], await ReadAsync(consumer, 3));
    }

    [Fact]
    public async Task Bytes_that_are_no_batch_are_told_and_not_read_as_one()
    {
        Write(Partition, "a");
        Cluster.Next(ApiKey.Fetch, FakeReply.Change<FetchResponse>(static response => response.Responses[0].Partitions[0].Records = new(Encoding.ASCII.GetBytes(new string('x', 200)))));
        await using var consumer = Reader();

        var error = await FailAsync<RecordDeserializationException>(consumer);
        Assert.Equal((T0, 0L), (error.TopicPartition, error.Offset));

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Value_that_cannot_be_turned_into_one_stops_its_partition_and_no_other()
    {
        Cluster.AddTopic("u");
        Write(Partition, "1", "2", "no", "4");
        Write(Cluster.Partition("u", 0), "11", "12");
        await using var consumer = new KafkaConsumer<string?, int>(Options() with { ValueDeserializer = new Digits() });
        consumer.Assign([T0, new("u", 0)]);
        List<int> read = [];
        List<RecordDeserializationException> errors = [];
        for (int polls = 0; read.Count < 4; polls++)
        {
            Assert.True(polls < 100);
            try
            {
                read.AddRange((await Time.RunAsync(consumer.PollAsync(LongPoll, TestContext.Current.CancellationToken).AsTask())).Select(static record => record.Value));
            }
            catch (RecordDeserializationException e)
            {
                errors.Add(e);
            }
        }

        Assert.Equal([1, 2, 11, 12], read.Order());
        Assert.All(errors, static error => Assert.Equal((T0, 2L), (error.TopicPartition, error.Offset)));
        Assert.All(errors, static error => Assert.IsType<FormatException>(error.InnerException));
        Assert.Equal(2, await consumer.PositionAsync(T0, TestContext.Current.CancellationToken));
        consumer.Seek(T0, 3);
        Assert.Equal(4, (await Time.RunAsync(consumer.PollAsync(LongPoll, TestContext.Current.CancellationToken).AsTask()))[0].Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lack_of_memory_in_a_deserializer_does_not_make_the_record_unreadable(bool isWrapped)
    {
        Write(Partition, "a", "b");
        Exception lack = new InsufficientMemoryException();
        var values = new FailsOnce(isWrapped ? new InvalidOperationException("The converter failed.", lack) : lack);
        await using var consumer = Reader(options => options with { ValueDeserializer = values });

        var error = await FailAsync<KafkaException>(consumer);

        Assert.IsNotType<RecordDeserializationException>(error);
        Assert.StartsWith("Memory ran out while the value of t-0 at offset 0 was deserialized.", error.Message);
        Assert.Equal(["a", "b"], await ReadAsync(consumer, 2));
    }

    [Fact]
    public async Task Damaged_message_of_an_old_format_is_named_after_the_records_before_it()
    {
        Write(Partition, "a", "b", "c", "d", "e");
        SendOldFormat(below: 5, damaged: 3);
        await using var consumer = Reader();

        Assert.Equal(["a", "b", "c"], await ReadAsync(consumer, 3));
        Assert.Equal(3, (await FailAsync<RecordDeserializationException>(consumer)).Offset);
        consumer.Seek(T0, 4);
        Assert.Equal(["e"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Batches_behind_messages_of_an_old_format_are_read()
    {
        Write(Partition, "a", "b", "c", "d");
        SendOldFormat(below: 2, damaged: -1);
        await using var consumer = Reader();

        Assert.Equal(["a", "b", "c", "d"], await ReadAsync(consumer, 4));
    }

    /// <summary>Turns the batches below an offset into messages of format 1 in every response, and changes the last byte of one.</summary>
    private void SendOldFormat(long below, long damaged) => Cluster.On(ApiKey.Fetch, FakeReply.Change<FetchResponse>(response =>
    {
        foreach (var partition in response.Responses.SelectMany(static topic => topic.Partitions).Where(static partition => partition.Records.Length > 0))
        {
            List<byte> bytes = [];
            for (ReadOnlyMemory<byte> rest = partition.Records.Memory; !rest.IsEmpty; rest = rest[RecordFrames.SizeOfFirst(rest.Span)..])
            {
                byte[] batch = rest[..RecordFrames.SizeOfFirst(rest.Span)].ToArray();
                long offset = new RecordBatchHeader(batch).BaseOffset;
                bytes.AddRange(offset < below ? LegacyConverter.DownConvert(batch, magic: 1, offset, maxBytes: 1000) : batch);
                bytes[^1] ^= (byte)(offset == damaged ? 1 : 0);
            }

            partition.Records = new(bytes.ToArray());
        }
    }));

    /// <summary>Changes the checksum of the batch at the offset in every answer.</summary>
    private void Damage(long offset) => Cluster.On(ApiKey.Fetch, FakeReply.Change<FetchResponse>(response =>
    {
        foreach (var partition in response.Responses.SelectMany(static topic => topic.Partitions).Where(static partition => partition.Records.Length > 0))
        {
            byte[] bytes = partition.Records.Memory.ToArray();
            for (int at = 0; at < bytes.Length; at += new RecordBatchHeader(bytes.AsSpan(at)).SizeInBytes)
            {
                if (new RecordBatchHeader(bytes.AsSpan(at)).BaseOffset == offset)
                {
                    bytes[at + RecordBatchHeader.LogOverhead + sizeof(int) + sizeof(byte)] ^= 0xFF;
                }
            }

            partition.Records = new(bytes);
        }
    }));

    private sealed class FailsOnce(Exception? failure) : IDeserializer<string?>
    {
        public string? Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Client.Records.Headers? headers) =>
            Interlocked.Exchange(ref failure, null) is { } first ? throw first : Encoding.UTF8.GetString(bytes);
    }

    private sealed class Digits : IDeserializer<int>
    {
        public int Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Client.Records.Headers? headers) =>
            int.Parse(Encoding.UTF8.GetString(bytes), System.Globalization.CultureInfo.InvariantCulture);
    }
}
