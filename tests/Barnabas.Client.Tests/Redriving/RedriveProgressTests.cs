using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Redriving;

namespace Barnabas.Client.Tests.Redriving;

public sealed class RedriveProgressTests
{
    private static readonly TopicPartition Partition = new("letters", 0);

    [Fact]
    public void Saved_progress_has_the_offsets_that_a_set_has()
    {
        var random = new Random(3);
        var progress = new RedriveProgress(Partition);
        HashSet<long> sent = [];
        for (int step = 0; step < 300; step++)
        {
            int from = random.Next(300), count = random.Next(1, 6);
            progress.AddSent(from, from + count);
            sent.UnionWith(Enumerable.Range(from, count).Select(static offset => (long)offset));
            progress = RedriveProgress.Of(Partition, progress.Save());
            Assert.Equal(sent.Order(), Enumerable.Range(0, 310).Select(static offset => (long)offset).Where(progress.Contains));
        }

        progress.AddSent(0, 310);
        Assert.Equal(new OffsetAndMetadata(310), progress.Save());
    }

    [Fact]
    public void A_random_half_of_many_records_is_remembered_up_to_a_limit()
    {
        Assert.NotEmpty(HalfOf(15_000).Save().Metadata);
        Assert.Contains("too scattered", Assert.Throws<KafkaException>(HalfOf(50_000).Save).Message);
    }

    [Fact]
    public void Damaged_metadata_is_not_taken_for_records_that_wait() =>
        Assert.Throws<KafkaException>(static () => RedriveProgress.Of(Partition, new OffsetAndMetadata(0, "barnabas-sent ?")));

    private static RedriveProgress HalfOf(int records)
    {
        var random = new Random(3);
        var progress = new RedriveProgress(Partition);
        foreach (int offset in Enumerable.Range(0, records).Where(_ => random.Next(2) == 0))
        {
            progress.AddSent(offset, offset + 1);
        }

        return progress;
    }
}
