using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Tests.Security;

public sealed class AclFilterTests
{
    private const sbyte UnknownType = 99, Read = 3;

    [Fact]
    public void A_search_for_one_principal_compares_only_the_rules_of_that_principal()
    {
        var delta = new AclsDelta(AclsImage.Empty);
        AccessControlEntryRecord[] own =
        [
            Rule("User:alice", "a", ResourceType.Topic, Acl.Write),
            Rule("User:alice", "b", ResourceType.Group, Read),
            Rule("User:alice", "c", (ResourceType)UnknownType, Read),
        ];
        AccessControlEntryRecord removed = Rule("User:alice", "d", ResourceType.Topic, Read);
        var others = Enumerable.Range(0, 100).Select(static n => Rule(n == 0 ? Acl.Everybody : $"User:{n}", "a", ResourceType.Topic, Read));
        Array.ForEach([.. own, removed, .. others], delta.Replay);
        delta.Replay(new RemoveAccessControlEntryRecord { Id = removed.Id });
        AclsImage image = delta.Apply();
        var filter = new AclFilter(Acl.Any, null, Acl.Any, "User:alice", null, Acl.Any, Acl.Any);

        Assert.Equal(own, filter.Find(image));
        Assert.Equal(own, filter.Find(new AclsImage(image.Entries)));
        Assert.Equal(own.Length, filter.CandidatesIn(image).Count());
        Assert.Equal([own[0]], image.Index.TopicWritesOf("User:alice"));
    }

    private static AccessControlEntryRecord Rule(string principal, string name, ResourceType type, sbyte operation) => new()
    {
        Id = Guid.NewGuid(),
        ResourceType = (sbyte)type,
        ResourceName = name,
        PatternType = Acl.Literal,
        Principal = principal,
        Host = Acl.Wildcard,
        Operation = operation,
        PermissionType = Acl.Allow,
    };
}
