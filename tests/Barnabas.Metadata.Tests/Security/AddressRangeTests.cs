using Barnabas.Metadata.Features;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Security;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests.Security;

public sealed class AddressRangeTests
{
    /// <summary>AddressRanges.java has printed the file with Apache Kafka 4.4's classes.</summary>
    [Fact]
    public void Ranges_are_accepted_and_matched_as_by_Apache_Kafka()
    {
        string[] lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Security", "address-ranges.txt"));
        string[] addresses = lines[0].Split(',');

        Assert.Equal(lines[1..], lines[1..].Select(line => Judge(line.Split(',')[0])));

        string Judge(string text) => AddressRange.Parse(text) is { } range
            ? $"{text},valid,{string.Concat(addresses.Select(address => range.Contains(address) ? 'x' : '-'))}"
            : $"{text},invalid,{new string('-', addresses.Length)}";
    }

    [Theory]
    [InlineData(31, "10.0.0.0/8", ErrorCode.UnsupportedVersion)]
    [InlineData(31, "10.0.0.1", ErrorCode.None)]
    [InlineData(32, "10.0.0.0/8", ErrorCode.None)]
    [InlineData(32, "10.0.0.0/33", ErrorCode.InvalidRequest)]
    [InlineData(32, "", ErrorCode.InvalidRequest)]
    public void The_controller_stores_only_ranges_that_all_nodes_apply(short level, string host, ErrorCode expected)
    {
        var controller = new TestController(version: MetadataVersion.FromLevel(level));

        Assert.Equal(expected, Create(controller, host));
        Assert.Equal(expected == ErrorCode.None ? 1 : 0, controller.Image.Acls.Entries.Count);
    }

    [Fact]
    public void A_range_that_an_earlier_release_has_stored_can_be_created_again()
    {
        var controller = new TestController(version: MetadataVersion.Default);
        var stored = AclBinding.Of(Creation("10.0.0.0/8")).ToRecord(TestController.Directory);
        controller.Controller.Replay([new VersionedRecord(stored, 0)], controller.Log.Count, 1, controller.NowMs);

        Assert.Equal(ErrorCode.None, Create(controller, "10.0.0.0/8"));
    }

    private static ErrorCode Create(TestController controller, string host) =>
        controller.Apply(controller.Controller.CreateAcls(new() { Creations = [Creation(host)] })).Results.Single().ErrorCode;

    private static CreateAclsRequest.AclCreation Creation(string host) => new()
    {
        ResourceType = (sbyte)ResourceType.Topic,
        ResourceName = "t",
        Principal = "User:a",
        Host = host,
        Operation = Acl.Write,
        PermissionType = Acl.Deny,
    };
}
