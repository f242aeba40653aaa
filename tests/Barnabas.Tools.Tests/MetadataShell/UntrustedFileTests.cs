using System.IO.Pipes;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.MetadataShell;

/// <summary>Files whose checksums are right, and whose content no controller would write or a user chose.</summary>
public sealed class UntrustedFileTests : IDisposable
{
    private const sbyte Group = 32;

    private static readonly Guid Id = Guid.NewGuid();

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task Control_characters_are_escaped_but_a_value_by_itself_keeps_its_lines()
    {
        Write(0, Setting(Group, "a\e[2J\nb", "one\r\n\ttwo\r\u009b"));

        Assert.Equal(
            "GROUP:a\\u001b[2J\\u000ab:\n  key:\n    one\\u000d\\u000a\ttwo\\u000d\\u009b\n",
            (await RunAsync("tree", "/image/configs")).Succeeded().Out);
        Assert.Equal("one\r\n\ttwo\\u000d\\u009b\n", (await RunAsync("cat", "/image/configs/*/key")).Succeeded().Out);
        Assert.Equal(["key"], (await RunAsync("ls", @"/image/configs/GROUP:a\u001b[2J\u000ab")).Succeeded().Lines);
    }

    [Fact]
    public async Task An_error_escapes_the_names_in_the_file()
    {
        Write(0, new TopicRecord { Name = "a\e[2J", TopicId = Id }, new PartitionRecord { TopicId = Id, PartitionId = 1 });
        Assert.Contains(@"Topic a\u001b[2J has", (await RunAsync("ls")).Failed().Error);
    }

    [Fact]
    public async Task Resources_with_one_name_are_all_shown()
    {
        Write(0, Setting(64, "a", "one"), Setting(65, "a", "two"));
        Assert.Equal(["one", "two"], (await RunAsync("cat", "/image/configs/*/key")).Succeeded().Lines.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Impossible_values_are_refused()
    {
        Write(0, new TopicRecord { Name = "a", TopicId = Id }, new PartitionRecord { TopicId = Id, PartitionId = -1 });
        Assert.Contains("cannot be loaded", (await RunAsync("ls")).Failed().Error);

        Write(0, new RegisterControllerRecord { Features = [new() { Name = "a" }, new() { Name = "a", MaxSupportedVersion = 1 }] });
        Assert.Contains("cannot be loaded", (await RunAsync("ls")).Failed().Error);
    }

    [Fact]
    public async Task A_later_segment_gets_a_warning()
    {
        Write(42, Setting(Group, "a", "one"));
        Assert.Contains("starts at offset 42", (await RunAsync("ls")).Succeeded().Error);
    }

    [Theory]
    [InlineData("*a", 30)]
    [InlineData("{*,*}", 30)]
    [InlineData("?", 200_000)]
    public async Task An_odd_pattern_ends(string part, int count)
    {
        Write(0, Setting(Group, new string('a', 200), "one"));
        var result = await RunAsync("ls", $"/image/configs/{string.Concat(Enumerable.Repeat(part, count))}b");
        Assert.EndsWith("no such file or directory.\n", result.Succeeded().Out);
    }

    [Fact]
    public async Task A_pipe_is_refused()
    {
        using var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
        using var reader = pipe.ClientSafePipeHandle;
        var result = await OurTool.RunAsync("metadata-shell", ["-s", $"/dev/fd/{reader.DangerousGetHandle()}", "ls"]);
        Assert.Contains(OperatingSystem.IsWindows() ? "cannot be read" : "It is a pipe", result.Failed().Error);
    }

    private static ConfigRecord Setting(sbyte type, string resource, string value) =>
        new() { ResourceType = type, ResourceName = resource, Name = "key", Value = value };

    private void Write(long baseOffset, params IMetadataRecord[] records)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = baseOffset });
        foreach (var record in records)
        {
            batch.Append(0, null, MetadataRecordCodec.Encode(new VersionedRecord(record, 0)));
        }

        File.WriteAllBytes(_file, batch.ToArray());
    }

    private Task<ToolResult> RunAsync(params string[] words) => OurTool.RunAsync("metadata-shell", ["-s", _file, .. words]);
}
