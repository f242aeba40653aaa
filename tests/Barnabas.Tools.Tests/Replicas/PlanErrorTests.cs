using Barnabas.Tools.Offsets;
using Barnabas.Tools.Replicas;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Tests.Replicas;

public sealed class PlanErrorTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("plan", """{"partitions":[{"topic":"a","partition":0,"replica":[1]}]}""", """partitions[0] has no field "replicas": it is {"topic":"a","partition":0,"replica":[1]}""")]
    [InlineData("plan", """{"partitions":[{"topic":"a","partition":0,"replicas":[1,"2"]}]}""", "partitions[0].replicas[1] must be an integer of 32 bits, but it is \"2\"")]
    [InlineData("plan", """{"partitions":[{"topic":"a","partition":0,"replicas":[1],"log_dirs":[null]}]}""", "partitions[0].log_dirs[0] must be a string, but it is null")]
    [InlineData("plan", """{"partitions":[{"topic":"a","partition":3,"replicas":[]}]}""", "cannot be empty: a-3")]
    [InlineData("plan", """{"partitions":[{"topic":" a ","partition":0,"replicas":[1]}]}""", "partitions[0].topic: ")]
    [InlineData("plan", "[]", "the top level must be an object, but it is []")]
    [InlineData("plan", "{\n\"partitions\":[{} {}]}", "invalid JSON in line 2, column 18")]
    [InlineData("topics", """{"topics":[{"topic":"a"},"b"]}""", "topics[1] must be an object, but it is \"b\"")]
    [InlineData("topics", """{"version":"1"}""", "version must be an integer")]
    [InlineData("election", """{"partitions":[{"topic":"a","partition":0.5}]}""", "partitions[0].partition must be an integer of 32 bits, but it is 0.5")]
    [InlineData("offsets", """{"partitions":{"topic":"a"}}""", "partitions must be an array")]
    [InlineData("offsets", """{"partitions":[{"topic":"a","partition":0}]}""", "partitions[0] has no field \"offset\"")]
    public void An_error_names_the_entry_and_the_field(string kind, string json, string expected)
    {
        File.WriteAllText(_path, json);
        Func<string, string, object> load = kind switch
        {
            "plan" => ReassignmentJson.LoadPlan,
            "topics" => ReassignmentJson.LoadTopics,
            "election" => ReassignmentJson.LoadPartitions,
            _ => OffsetsJson.Load,
        };

        Assert.Contains(expected, Assert.Throws<ToolException>(() => load("--file", _path)).Message);
    }

    [Theory]
    [InlineData("1.0", 1)]
    [InlineData("1.5e3", 1500)]
    [InlineData("9007199254740993.0", 9007199254740993)]
    public void A_whole_number_may_have_a_decimal_point(string text, long offset)
    {
        File.WriteAllText(_path, $$"""{"partitions":[{"topic":"a","partition":0,"offset":{{text}}}]}""");
        Assert.Equal(offset, Assert.Single(OffsetsJson.Load("--file", _path)).Value);
    }
}
