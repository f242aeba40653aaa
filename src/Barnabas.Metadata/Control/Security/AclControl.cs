using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Security;
using Barnabas.Metadata.Znodes;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Security;

/// <summary>Decides on creating and deleting ACLs. The image is the state; owned by the controller's loop because of its random source.</summary>
internal sealed class AclControl(Random random)
{
    /// <summary>The ACLs of a request are appended as one batch, so that an ALLOW never applies before the DENY that comes with it.</summary>
    private const int MaxCreationsPerRequest = 10_000;

    /// <summary>Creating an ACL that exists succeeds and changes nothing.</summary>
    public ControllerResult<CreateAclsResponse> Create(MetadataImage image, CreateAclsRequest request)
    {
        var response = new CreateAclsResponse();
        List<VersionedRecord> records = [];
        HashSet<AclBinding> seen = [];
        string? excess = request.Creations.Count > MaxCreationsPerRequest ? $"One request can create at most {MaxCreationsPerRequest} ACLs." : null;
        foreach (AclBinding binding in request.Creations.Select(AclBinding.Of))
        {
            string? reason = excess ?? binding.Error ?? ErrorInZooKeeper(image, binding.Name);
            bool exists = reason is null && image.Acls.Index.Contains(binding);
            ApiError error = reason is not null ? new(ErrorCode.InvalidRequest, reason) : exists ? ApiError.None : CheckHost(image.Features, binding.Host);
            response.Results.Add(error.IsFailure ? new() { ErrorCode = error.Code, ErrorMessage = error.Message } : new());
            if (!error.IsFailure && !exists && seen.Add(binding))
            {
                records.Add(new(binding.ToRecord(NewId(image.Acls)), 0));
            }
        }

        return ControllerResults.Of(records, response);
    }

    public static ControllerResult<DeleteAclsResponse> Delete(MetadataImage image, DeleteAclsRequest request)
    {
        var response = new DeleteAclsResponse();
        List<AccessControlEntryRecord> deleted = [];
        foreach (var asked in request.Filters)
        {
            var filter = new AclFilter(
                asked.ResourceTypeFilter, asked.ResourceNameFilter, asked.PatternTypeFilter, asked.PrincipalFilter, asked.HostFilter, asked.Operation, asked.PermissionType);

            // Each filter lists all that it matches, so overlapping ones could make the response arbitrarily large.
            ApiError error = deleted.Count > image.Acls.Entries.Count + MaxCreationsPerRequest
                ? new(ErrorCode.InvalidRequest, "The earlier filters of the request match the same ACLs too often. Send this filter again.")
                : filter.Error;
            List<AccessControlEntryRecord> matches = error.IsFailure ? [] : [.. filter.Find(image.Acls)];
            deleted.AddRange(matches);
            response.FilterResults.Add(new() { ErrorCode = error.Code, ErrorMessage = error.Message, MatchingAcls = matches.ConvertAll(Describe) });
        }

        // If the deletion takes several batches, every DENY outlasts the ALLOW that it restricts.
        var ordered = deleted.Distinct().OrderBy(static acl => acl.PermissionType == Acl.Deny);
        return ControllerResults.InBatches([.. ordered.Select(static acl => new VersionedRecord(new RemoveAccessControlEntryRecord { Id = acl.Id }, 0))], response);
    }

    /// <summary>A cluster on ZooKeeper stores any text as a host, as Kafka 3.9 does.</summary>
    private static ApiError CheckHost(FeaturesImage features, string host)
    {
        if (!features.MetadataVersion.SupportsAclRanges)
        {
            return AddressRange.IsMeant(host) && !features.UsesZooKeeper
                ? new(ErrorCode.UnsupportedVersion, $"A range of hosts needs metadata.version 4.4-IV1, and this cluster has {features.MetadataVersion}.")
                : ApiError.None;
        }

        return host.Length == 0 || (AddressRange.IsMeant(host) && AddressRange.Parse(host) is null)
            ? new(ErrorCode.InvalidRequest, "The host must be *, an IP address, or a CIDR range such as 10.0.0.0/8 or 2001:db8::/32.")
            : ApiError.None;
    }

    private static string? ErrorInZooKeeper(MetadataImage image, string name) => image.Features.UsesZooKeeper && !KafkaPaths.IsName(name)
        ? "The resource name cannot be the name of a znode, for example because it has a slash. Use a prefixed ACL."
        : null;

    private static DeleteAclsResponse.DeleteAclsMatchingAcl Describe(AccessControlEntryRecord acl) => new()
    {
        ErrorMessage = null,
        ResourceType = acl.ResourceType,
        ResourceName = acl.ResourceName,
        PatternType = acl.PatternType,
        Principal = acl.Principal,
        Host = acl.Host,
        Operation = acl.Operation,
        PermissionType = acl.PermissionType,
    };

    private Guid NewId(AclsImage acls)
    {
        Guid id;
        do
        {
            id = KafkaUuid.Create(random);
        }
        while (acls.Entries.ContainsKey(id));

        return id;
    }
}
