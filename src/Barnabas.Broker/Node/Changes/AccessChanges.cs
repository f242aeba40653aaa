using Barnabas.Broker.Requests;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using static Barnabas.Broker.Changes.Change;

namespace Barnabas.Broker.Changes;

/// <summary>Describes changes of ACLs, users and delegation tokens, without their secrets. Stateless.</summary>
internal static class AccessChanges
{
    private const sbyte ScramSha256 = 1;

    public static IEnumerable<Change> Of(CreateAclsRequest request, CreateAclsResponse response) =>
        request.Creations.Zip(response.Results, static (acl, result) => new Change(
            result.ErrorCode,
            $"added the ACL: {Rule(acl.PermissionType, acl.Principal, acl.Host, acl.Operation)} "
                + Pattern(acl.ResourceType, acl.ResourcePatternType, acl.ResourceName)));

    public static IEnumerable<Change> Of(DeleteAclsResponse response) =>
        response.FilterResults.SelectMany(static filter => filter.MatchingAcls).Select(static acl => new Change(
            acl.ErrorCode,
            $"removed the ACL: {Rule(acl.PermissionType, acl.Principal, acl.Host, acl.Operation)} "
                + Pattern(acl.ResourceType, acl.PatternType, acl.ResourceName)));

    public static IEnumerable<Change> Of(AlterUserScramCredentialsRequest request, AlterUserScramCredentialsResponse response)
    {
        var outcomes = new Outcomes<string>(response.Results.Select(static result => (result.User, result.ErrorCode)));
        return request.Deletions.Select(user => Password("removed", user.Name, user.Mechanism))
            .Concat(request.Upsertions.Select(user => Password("set", user.Name, user.Mechanism)));

        Change Password(string action, string user, sbyte mechanism) =>
            new(outcomes[user], $"{action} the SCRAM-SHA-{(mechanism == ScramSha256 ? 256 : 512)} password of user {Quote(user)}");
    }

    public static IEnumerable<Change> Of(CreateDelegationTokenResponse response) =>
        [OfToken(response.ErrorCode, $"created {Token(response.TokenId)} for {Quote($"{response.PrincipalType}:{response.PrincipalName}")}")];

    public static IEnumerable<Change> Of(string? tokenId, RenewDelegationTokenResponse response) =>
        [OfToken(response.ErrorCode, $"renewed {Token(tokenId)} until timestamp {response.ExpiryTimestampMs}")];

    public static IEnumerable<Change> Of(string? tokenId, ExpireDelegationTokenResponse response) =>
        [OfToken(response.ErrorCode, $"made {Token(tokenId)} expire at timestamp {response.ExpiryTimestampMs}")];

    /// <summary>Describing the cluster does not include other users' tokens.</summary>
    private static Change OfToken(ErrorCode outcome, string text) => new Change(outcome, text).Needs(Right.AlterCluster, Acl.ClusterName);

    private static string Token(string? id) => id is null ? "a delegation token" : $"the delegation token {Quote(id)}";

    private static string Rule(sbyte permission, string principal, string host, sbyte operation) =>
        $"{(permission == Acl.Allow ? "allow" : "deny")} {Quote(principal)} at {Quote(host)} "
        + (operation == Acl.AllOperations ? "All" : $"{(AclOperation)operation}");

    private static string Pattern(sbyte type, sbyte pattern, string name) =>
        $"on {(ResourceType)type} {(pattern == Acl.Prefixed ? "prefix " : "")}{Quote(name)}";
}
