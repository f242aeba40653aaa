using Barnabas.Cli;

namespace Barnabas.Tools.Tests;

public sealed class KafkaClassesTests
{
    /// <summary>Every class that the scripts of Apache Kafka 2.0 to 4.3 start and that Barnabas stands in for.</summary>
    [Theory]
    [InlineData("kafka.Kafka", "server start")]
    [InlineData("kafka.admin.BrokerApiVersionsCommand", "broker-api-versions")]
    [InlineData("kafka.admin.ConfigCommand", "configs")]
    [InlineData("kafka.admin.ConsumerGroupCommand", "consumer-groups")]
    [InlineData("kafka.admin.DeleteRecordsCommand", "delete-records")]
    [InlineData("kafka.admin.FeatureCommand", "features")]
    [InlineData("kafka.admin.LogDirsCommand", "log-dirs")]
    [InlineData("kafka.admin.MetadataQuorumCommand", "metadata-quorum")]
    [InlineData("kafka.admin.TopicCommand", "topics")]
    [InlineData("kafka.tools.ClusterTool", "cluster")]
    [InlineData("kafka.tools.ConsoleConsumer", "console-consumer")]
    [InlineData("kafka.tools.ConsoleProducer", "console-producer")]
    [InlineData("kafka.tools.ConsumerPerformance", "consumer-perf-test")]
    [InlineData("kafka.tools.DumpLogSegments", "dump-log")]
    [InlineData("kafka.tools.EndToEndLatency", "e2e-latency")]
    [InlineData("kafka.tools.GetOffsetShell", "get-offsets")]
    [InlineData("kafka.tools.StorageTool", "storage")]
    [InlineData("org.apache.kafka.tools.BrokerApiVersionsCommand", "broker-api-versions")]
    [InlineData("org.apache.kafka.tools.ClusterTool", "cluster")]
    [InlineData("org.apache.kafka.tools.ConsoleProducer", "console-producer")]
    [InlineData("org.apache.kafka.tools.ConsumerPerformance", "consumer-perf-test")]
    [InlineData("org.apache.kafka.tools.DeleteRecordsCommand", "delete-records")]
    [InlineData("org.apache.kafka.tools.DumpLogSegments", "dump-log")]
    [InlineData("org.apache.kafka.tools.EndToEndLatency", "e2e-latency")]
    [InlineData("org.apache.kafka.tools.FeatureCommand", "features")]
    [InlineData("org.apache.kafka.tools.GetOffsetShell", "get-offsets")]
    [InlineData("org.apache.kafka.tools.GroupsCommand", "groups")]
    [InlineData("org.apache.kafka.tools.LogDirsCommand", "log-dirs")]
    [InlineData("org.apache.kafka.tools.MetadataQuorumCommand", "metadata-quorum")]
    [InlineData("org.apache.kafka.tools.ProducerPerformance", "producer-perf-test")]
    [InlineData("org.apache.kafka.tools.TopicCommand", "topics")]
    [InlineData("org.apache.kafka.tools.VerifiableConsumer", "verifiable-consumer")]
    [InlineData("org.apache.kafka.tools.VerifiableProducer", "verifiable-producer")]
    [InlineData("org.apache.kafka.tools.consumer.ConsoleConsumer", "console-consumer")]
    [InlineData("org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", "consumer-groups")]
    public void Class_is_a_command(string name, string command) =>
        Assert.Equal([.. command.Split(' '), "--help"], KafkaClasses.CommandLine([name, "--help"], out _)!);

    [Fact]
    public void Old_flag_for_the_brokers_addresses_is_taken()
    {
        Assert.Equal(["get-offsets", "--bootstrap-server", "a:1"], KafkaClasses.CommandLine(["kafka.tools.GetOffsetShell", "--broker-list", "a:1"], out _)!);
        Assert.Equal(["log-dirs", "--broker-list", "1"], KafkaClasses.CommandLine(["kafka.admin.LogDirsCommand", "--broker-list", "1"], out _)!);
    }

    [Theory]
    [InlineData("org.apache.kafka.connect.cli.ConnectDistributed", "org.apache.kafka.connect.cli.ConnectDistributed is Apache Kafka's connect-distributed, which Barnabas does not have;")]
    [InlineData("kafka.admin.ZkSecurityMigrator", "kafka.admin.ZkSecurityMigrator is Apache Kafka's zookeeper-security-migration, which")]
    [InlineData("kafka.tools.Mistyped", "kafka.tools.Mistyped is not a class that Barnabas provides;")]
    [InlineData("org.example.TopicCommand", "org.example.TopicCommand is not a class")]
    public void Class_without_a_command_is_named(string name, string problem)
    {
        Assert.Null(KafkaClasses.CommandLine([name], out string told));
        Assert.StartsWith(problem, told);
    }
}
