using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>In random histories, following the changes gives the same results as looking at everything.</summary>
public sealed class PartitionIndexTests
{
    private const int Histories = 40;
    private const int Steps = 200;

    [Fact]
    [Slow]
    public void The_index_is_right_for_replayed_and_for_earlier_images()
    {
        for (int seed = 0; seed < Histories; seed++)
        {
            var cluster = new RandomCluster(seed);
            var random = new Random(seed);
            var replay = new MetadataReplay();
            var index = new PartitionIndex();
            int offset = 0;
            for (int step = 0; step < Steps; step++)
            {
                cluster.StepWithReports();
                MetadataImage before = replay.Image;
                var records = cluster.Controller.Log[offset..];
                index.OnReplayed(replay.Replay(records, offset, 1, 0)!);
                offset += records.Count;
                if (random.Next(2) == 0)
                {
                    Check(index, random.Next(8) == 0 ? before : replay.Image);
                }
            }
        }
    }

    [Fact]
    public void The_index_returns_from_a_preview_whose_records_are_not_written()
    {
        var controller = new TestController(brokers: 3);
        controller.Create("orders", partitions: 200, replicas: 1);
        var index = new PartitionIndex();
        var fencing = controller.Controller.FenceEndedBroker(2, controller.Image.Cluster.Broker(2)!.Epoch).Records;

        MetadataImage preview = index.Preview(controller.Image, fencing);
        Assert.NotEmpty(index.Leaderless(preview));
        Check(index, preview);
        Check(index, controller.Image);
    }

    [Fact]
    [Slow]
    public void A_review_of_all_partitions_finds_no_election_that_the_news_have_missed()
    {
        for (int seed = 0; seed < Histories; seed++)
        {
            var cluster = new RandomCluster(seed);
            TestController controller = cluster.Controller;
            for (int step = 0; step < Steps; step++)
            {
                string happened = cluster.StepWithReports();
                controller.ElectWhenDue();

                // Any partition may depend on the settings of the cluster.
                controller.Configure(ConfigResource.ClusterDefault, "log.retention.ms", $"{1_000_000 + step}");
                var missed = controller.Controller.ElectLeadersWhenDue(controller.Context).Records;
                Assert.True(missed.Count == 0, $"Seed {seed}, step {step}: an election was missed after: {happened}");
            }
        }
    }

    private static void Check(PartitionIndex index, MetadataImage image)
    {
        Assert.Equal(Where(static partition => partition.Leader < 0), index.Leaderless(image));
        Assert.Equal(Where(static partition => partition.Leader != partition.Replicas[0]), index.Displaced(image));
        for (int broker = 1; broker <= 6; broker++)
        {
            Assert.Equal(Where(partition => partition.Replicas.Contains(broker)), index.On(image, broker));
            Assert.Equal(Where(partition => partition.Replicas.Contains(broker) && partition.Leader < 0), index.LeaderlessOn(image, broker));
            Assert.Equal(Where(partition => partition.Leader == broker).Any(), index.LeadsAny(image, broker));
        }

        IEnumerable<(TopicImage, int)> Where(Func<PartitionRegistration, bool> belongs) =>
            from topic in image.Topics.ById.Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal)
            from partition in topic.Partitions.Index()
            where belongs(partition.Item)
            select (topic, partition.Index);
    }
}
