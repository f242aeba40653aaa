using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Tools.Declaring;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Tests.Declaring;

public sealed class ClusterFilesTests : IDisposable
{
    private readonly TemporaryDirectory _home = new();

    public void Dispose() => _home.Dispose();

    [Theory]
    [InlineData("", 1, "empty")]
    [InlineData("# nothing\n", 1, "empty")]
    [InlineData("topics: []\nacls:\n", 2, "cut off")]
    [InlineData("topics:\n  - { name: a, parti", 2, "cut off")]
    [InlineData("topics:\n\t- name: a", 2, "tab")]
    [InlineData("topics:\n- name:\u00A0a", 2, "no-break space")]
    [InlineData("topic: []", 1, "did you mean topics")]
    [InlineData("topics: []\ntopics: []", 2, "twice")]
    [InlineData("topics:\n- name: a\n- name: a", 3, "twice")]
    [InlineData("topics:\n- name: a\n  partitions: 010", 3, "octal")]
    [InlineData("topics:\n- name: a\n  partitions: 1e3", 3, "whole number")]
    [InlineData("topics:\n- name: a\n  config:\n    retention.ms: 3GB", 4, "7d")]
    [InlineData("topics:\n- name: a\n  config:\n    retention.ms: 6m", 4, "10min")]
    [InlineData("topics: []\n---\nacls: []", 2, "second document")]
    [InlineData("acls:\n- { user: a, topic: t, operations: [Read], deny: no }", 2, "true or false")]
    [InlineData("acls:\n- { user: a, topic: t, group: g, operations: [Read] }", 2, "exactly one")]
    [InlineData("acls:\n- { user: a, topic: t, operations: [Any] }", 2, "choose from")]
    [InlineData("quotas:\n- user: a\n  config: { producer_byte_rate: 5d }", 3, "10MB")]
    [InlineData("topicRules:\n  all: replicas", 2, "key=value")]
    [InlineData("users:\n  a: { password: \"${env:BARNABAS_NOT_SET}\" }", 2, "BARNABAS_NOT_SET")]
    [InlineData("users:\n  a: { password: hunter2 }", 2, "reference")]
    [InlineData("users:\n  a: { password:hunter2 }", 2, "colon and a space")]
    public void A_mistake_is_named_with_its_line(string text, int line, string cause)
    {
        string message = Assert.Throws<ToolException>(() => Read(text, Encoding.UTF8)).Message;

        Assert.StartsWith($"{_home.Combine("kafka.yaml")}:{line}: ", message);
        Assert.Contains(cause, message);
        Assert.DoesNotContain("hunter2", message);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void Names_stay_text_in_a_file_from_Windows(string encoding)
    {
        var files = Read("topics:\r\n- name: no\r\n  config: &week { retention.ms: 7d }\r\n- { name: 1e3, config: *week }\r\n- name: 010\r\n", Encoding.GetEncoding(encoding));

        Assert.Equal(["no", "1e3", "010"], files.Declaration.Topics.Keys);
        Assert.Equal("604800000", files.Declaration.Settings["1e3"]["retention.ms"]);
    }

    [Theory]
    [InlineData("?: 1", "")]
    [InlineData("teams: { a: { ?: 1 } }", "properties/teams/additionalProperties")]
    [InlineData("teams: { a: { users: [], quota: { ?: 1 } } }", "definitions/limits")]
    [InlineData("users: { a: { ?: 1 } }", "properties/users/additionalProperties")]
    [InlineData("topics: [{ ?: 1 }]", "properties/topics/items")]
    [InlineData("acls: [{ ?: 1 }]", "properties/acls/items")]
    [InlineData("quotas: [{ ?: 1 }]", "properties/quotas/items")]
    public void The_JSON_Schema_has_the_keys_that_are_read(string text, string path)
    {
        JsonNode schema = JsonNode.Parse(File.ReadAllText(Path.Combine(Repository.Root, "packaging", "cluster.schema.json")))!;
        JsonNode part = path.Split('/', StringSplitOptions.RemoveEmptyEntries).Aggregate(schema, static (node, key) => node[key]!);

        string message = Assert.Throws<ToolException>(() => Read(text.Replace("?", "zzzzzzzz"), Encoding.UTF8)).Message;

        Assert.EndsWith($"the keys here are {string.Join(", ", part["properties"]!.AsObject().Select(static key => key.Key))}.", message);
    }

    [Fact]
    public void The_example_of_the_manual_is_valid()
    {
        string example = File.ReadAllText(Path.Combine(Repository.Root, "docs", "operate", "git.md")).Split("```")[1]["yaml".Length..];

        Assert.Equal(5, Read(example.Replace("CHECKOUT_PASSWORD", "PATH"), Encoding.UTF8).Declaration.Acls.Count);
    }

    private ClusterFiles Read(string text, Encoding encoding)
    {
        File.WriteAllText(_home.Combine("kafka.yaml"), text, encoding);
        return new ClusterFiles([ClusterSource.OfFile(_home.Combine("kafka.yaml"))]);
    }
}
