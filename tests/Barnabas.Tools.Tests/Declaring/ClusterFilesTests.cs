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
    [InlineData("topics:\n- name: a\n  partitions: 1.000", 3, "whole number")]
    [InlineData("topics:\n- name: a\n  config:\n    retention.ms: 3GB", 4, "7d")]
    [InlineData("topics:\n- name: a\n  config:\n    retention.ms: 6m", 4, "10min")]
    [InlineData("topics:\n- name: a\n  config:\n    retention.ms: 168", 4, "168h")]
    [InlineData("topics:\n- name: a\n  config:\n    retention.ms: 604800", 4, "604800s")]
    [InlineData("topics:\n- name: a\n  config:\n    retention.ms: 60.000", 4, "write a number")]
    [InlineData("topics:\n- name: a\n  config:\n    retention.ms: 604_800_00", 4, "write a number")]
    [InlineData("topics:\n- name: a\n  config:\n    retention.bytes: -2", 4, "-1 for no limit")]
    [InlineData("topics:\n- name: a\n  config: { cleanup.policy: compact,delete }", 3, "comma in quotes")]
    [InlineData("topics:\n- { name: a, partitions: }", 2, "partitions has no value")]
    [InlineData("---\n# Source: empty.yaml\n---\n", 1, "empty")]
    [InlineData("owner: a\n---\nowner: b", 3, "one owner")]
    [InlineData("topics: [{ name: a }]\n---\ntopics: [{ name: a }]", 3, "twice")]
    [InlineData("x-a: &a {}\n---\nusers: *a", 3, "same document")]
    [InlineData("users: &a\n  <<: *a", 2, "anchor")]
    [InlineData("x-a: &a text\nusers:\n  <<: *a", 3, "keys with values")]
    [InlineData("x-a: &a { name: a }\ntopics:\n- <<: *a\n  replicas: 1\n  replicas: 2", 5, "twice")]
    [InlineData("topics: []\n# off:\u2028acls: []", 2, "U+2028")]
    [InlineData("topics: []\n# off:\u0085acls: []", 2, "U+0085")]
    [InlineData("teams:\n  a:\n    users:\n      - a\n       - b", 4, "indentation")]
    [InlineData("teams:\n  a:\n    users:\n      - CN=a\n       - CN=b", 4, "indentation")]
    [InlineData("teams:\n  a:\n    users: [a]\n    reads: [b.x\n      b.y]", 4, "indentation")]
    [InlineData("teams:\n  a: { users: [CN=app,OU=Shop,O=Example] }", 2, "subject in quotes")]
    [InlineData("teams:\n  a: { users: [alice bob] }", 2, "with a space")]
    [InlineData("acls:\n- { user: CN=app,OU=Shop, topic: t, operations: [Read] }", 2, "comma in quotes")]
    [InlineData("acls:\n- { principal: 'User:User:a', topic: t, operations: [Read] }", 2, "twice")]
    [InlineData("users:\n  a: { iterations: 4096, password:hunter2 }", 2, "colon and a space")]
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
    [InlineData("User:intern", "type in front")]
    [InlineData("Group:interns", "type in front")]
    [InlineData("alice, bob", "list")]
    [InlineData("alice;bob", "list")]
    [InlineData("alice - bob", "list")]
    [InlineData("<no value>", "placeholder")]
    [InlineData("shop-{{ env }}", "placeholder")]
    [InlineData("${TEAM}-app", "placeholder")]
    [InlineData("$TEAM", "placeholder")]
    [InlineData("[alice bob]", "placeholder")]
    [InlineData("“alice”", "quotes")]
    [InlineData("alice ", "space")]
    [InlineData("ali\u200Bce", "U+200B")]
    [InlineData("Mu\u0308ller", "U+0308")]
    [InlineData("\uFF41lice", "U+FF41")]
    [InlineData("", "empty")]
    public void An_odd_name_needs_force_wherever_it_stands(string name, string cause)
    {
        string[] files =
        [
            "teams: { a: { users: [NAME], force: false } }",
            "teams: { a: { users: [a], reads: [NAME], force: false } }",
            "users: { NAME: { force: false } }",
            "acls: [{ user: NAME, topic: t, operations: [All], deny: true, force: false }]",
            "acls: [{ user: a, group: NAME, operations: [All], force: false }]",
            "acls: [{ user: a, transactionalId: NAME, operations: [All], force: false }]",
            "quotas: [{ user: NAME, config: { request_percentage: 5 }, force: false }]",
            "quotas: [{ clientId: NAME, config: { request_percentage: 5 }, force: false }]",
        ];
        foreach (string file in files.Select(file => file.Replace("NAME", $"'{name}'")))
        {
            Assert.Contains(cause, Assert.Throws<ToolException>(() => Read(file)).Message);
            Assert.NotEmpty(Read(file.Replace("false", "true")).Files[0].Claims);
        }
    }

    [Theory]
    [InlineData("users: ['CN=app,OU=Shop', other]", "CN=app,OU=Shop")]
    [InlineData("users: [CN=app]", "CN=app")]
    [InlineData("users:\n    - CN=app,O=Müller - Meier GmbH\n", "CN=app,O=Müller - Meier GmbH")]
    [InlineData("users: ['Ann Lee']", "Ann Lee")]
    [InlineData("users: [app/host@EXAMPLE.COM]", "app/host@EXAMPLE.COM")]
    [InlineData("users: [host$]", "host$")]
    public void An_ordinary_name_needs_no_force(string users, string name) =>
        Assert.Contains($"User:{name}", Read($"teams:\n  a:\n    {users}").Declaration.Acls.Select(static acl => acl.Principal));

    [Theory]
    [InlineData("retention.ms", "6.048e+08", "604800000")]
    [InlineData("retention.ms", "\"6.048e+08\"", "604800000")]
    [InlineData("retention.ms", "604_800_000", "604800000")]
    [InlineData("retention.ms", "604800000.0", "604800000")]
    [InlineData("retention.ms", "!!str 5000", "5000")]
    [InlineData("retention.ms", "168ms", "168")]
    [InlineData("flush.messages", "9.223372036854776e+18", "9223372036854775807")]
    [InlineData("retention.bytes", "1Gi", "1073741824")]
    [InlineData("min.cleanable.dirty.ratio", "0.50", "0.50")]
    [InlineData("cleanup.policy", "[compact, delete]", "compact,delete")]
    public void A_setting_is_spelt_as_brokers_take_it(string key, string written, string expected) =>
        Assert.Equal(expected, Read($"topics: [{{ name: a, config: {{ {key}: {written} }} }}]").Declaration.Settings["a"][key]);

    /// <summary>PyYAML reads the same values.</summary>
    [Theory]
    [InlineData("{ <<: *day }", "1 1")]
    [InlineData("{ <<: *day, flush.ms: 9 }", "9 1")]
    [InlineData("{ flush.ms: 9, <<: *day }", "9 1")]
    [InlineData("{ <<: [*week, *day] }", "7 1")]
    [InlineData("{ <<: [*day, *week] }", "1 1")]
    [InlineData("{ <<: { <<: *day, segment.ms: 5 } }", "1 5")]
    [InlineData("{ !!merge <<: *day }", "1 1")]
    public void Own_keys_take_precedence_over_merged_ones_and_earlier_sources_over_later_ones(string config, string expected)
    {
        var settings = Read($$"""
            x-defaults:
              - &day { flush.ms: 1, segment.ms: 1 }
              - &week { flush.ms: 7 }
            topics: [{ name: a, config: {{config}} }]
            """).Declaration.Settings["a"];

        Assert.Equal(expected, $"{settings["flush.ms"]} {settings["segment.ms"]}");
    }

    [Fact]
    public void The_documents_of_a_file_add_up_and_have_their_own_anchors()
    {
        var files = Read("""
            ---
            # Source: a.yaml
            x-shared: &shared { retention.ms: 1d }
            topics: [{ name: a, config: { <<: *shared } }]
            ---
            # Source: empty.yaml
            ---
            owner: shop
            x-shared: &shared { retention.ms: 2d }
            topics: [{ name: b, config: { <<: *shared } }]
            ---
            """);

        Assert.Equal("shop", Assert.Single(files.Files).Owner);
        Assert.Equal("86400000", files.Declaration.Settings["a"]["retention.ms"]);
        Assert.Equal("172800000", files.Declaration.Settings["b"]["retention.ms"]);
    }

    [Fact]
    public void JSON_may_be_indented_with_tabs() =>
        Assert.Equal(3, Read("{\n\t\"topics\": [\n\t\t{\"name\":\t\"a\", \"partitions\": 3}\n\t]\n}\n").Declaration.Topics["a"].Partitions);

    [Fact]
    public void Aliases_cannot_stand_for_billions_of_values()
    {
        var levels = Enumerable.Range(1, 12).Select(static n => $"x-{n}: &a{n} [{string.Join(", ", Enumerable.Repeat($"*a{n - 1}", 10))}]");
        string text = string.Join('\n', levels.Prepend("x-0: &a0 a"));

        Assert.Contains(":8: The aliases", Assert.Throws<ToolException>(() => Read(text)).Message);
    }

    [Theory]
    [InlineData("file", "KEY=\"hunter2\"\n", "quotes", "\"hunter2\"")]
    [InlineData("file", "KEY=hunter2 # old\n", "a comment", "hunter2 # old")]
    [InlineData("file", "KEY=hunter2 \n", "a space", "hunter2 ")]
    [InlineData("directory", "hunter2 \r\n", "a space", "hunter2 ")]
    [InlineData("directory", "hunter2\nhunter3\n", "second line", "hunter2\nhunter3")]
    public void A_password_with_a_stray_part_needs_force(string provider, string content, string cause, string password)
    {
        File.WriteAllText(_home.Combine("KEY"), content);
        string path = provider == "file" ? _home.Combine("KEY") : _home.Path;
        string file = $"users:\n  a:\n    password: '${{{provider}:{path}:KEY}}'\n";

        string message = Assert.Throws<ToolException>(() => Read(file)).Message;

        Assert.Contains(cause, message);
        Assert.DoesNotContain("hunter", message);
        Assert.Equal(password, Read(file + "    force: true").Declaration.Users["a"].Password);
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
    [InlineData("users: { a: { ?: 1 } }", "definitions/user")]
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

    private static ClusterFiles Read(string text) => new([new ClusterSource("kafka.yaml", text)]);

    private ClusterFiles Read(string text, Encoding encoding)
    {
        File.WriteAllText(_home.Combine("kafka.yaml"), text, encoding);
        return new ClusterFiles([ClusterSource.OfFile(_home.Combine("kafka.yaml"))]);
    }
}
