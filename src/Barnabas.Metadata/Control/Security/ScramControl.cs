using System.Security.Cryptography;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Control.Security;

/// <summary>Decides on SCRAM credentials (KIP-554). Clients send the salted password; only the keys derived from it are stored (RFC 5802). Stateless.</summary>
internal static class ScramControl
{
    private const sbyte Sha256 = 1;
    private const sbyte Sha512 = 2;
    private const int MinIterations = 4096;
    private const int MaxIterations = 16_384;

    public static ControllerResult<AlterUserScramCredentialsResponse> Alter(MetadataImage image, AlterUserScramCredentialsRequest request)
    {
        var response = new AlterUserScramCredentialsResponse();
        List<VersionedRecord> records = [];
        var deletions = request.Deletions.Select(deletion => (deletion.Name, Outcome: Delete(image, deletion)));
        var upsertions = request.Upsertions.Select(upsertion => (upsertion.Name, Outcome: Upsert(image, upsertion)));
        foreach (var user in deletions.Concat(upsertions).GroupBy(static change => change.Name, static change => change.Outcome))
        {
            var (error, record) = user.First();
            if (!error.IsFailure && user.Count() > 1)
            {
                error = new(ErrorCode.DuplicateResource, "One request can change only one credential of a user. Send a request for each mechanism.");
            }

            if (!error.IsFailure)
            {
                records.AddRange(EndsPassword(image, record!) ? TokenRemovals(image, user.Key) : []);
                records.Add(new(record!, 0));
            }

            response.Results.Add(new() { User = user.Key, ErrorCode = error.Code, ErrorMessage = error.Message });
        }

        return ControllerResults.InBatches(records, response);
    }

    /// <summary>Whether a change makes one of its user's passwords invalid. With a new salt, the same password looks like another.</summary>
    private static bool EndsPassword(MetadataImage image, IMetadataRecord change) =>
        change is not UserScramCredentialRecord next
        || (image.Scram.Credentials.TryGetValue((next.Name, next.Mechanism), out var old) && !old.StoredKey.Span.SequenceEqual(next.StoredKey.Span));

    /// <summary>Whoever knew the old password could have created these tokens, which would go on logging in as the user.</summary>
    private static IEnumerable<VersionedRecord> TokenRemovals(MetadataImage image, string user) =>
        image.DelegationTokens.Tokens.Values.Where(token => token.Owner == $"User:{user}")
            .Select(static token => token.TokenId)
            .Order(StringComparer.Ordinal)
            .Select(static id => new VersionedRecord(new RemoveDelegationTokenRecord { TokenId = id }, 0));

    private static (ApiError, IMetadataRecord?) Delete(MetadataImage image, AlterUserScramCredentialsRequest.ScramCredentialDeletion deletion)
    {
        if (Check(image, deletion.Name, deletion.Mechanism) is { IsFailure: true } error)
        {
            return (error, null);
        }

        return image.Scram.Credentials.ContainsKey((deletion.Name, deletion.Mechanism))
            ? (ApiError.None, new RemoveUserScramCredentialRecord { Name = deletion.Name, Mechanism = deletion.Mechanism })
            : (new(ErrorCode.ResourceNotFound, "The user has no credential for this mechanism."), null);
    }

    private static (ApiError, IMetadataRecord?) Upsert(MetadataImage image, AlterUserScramCredentialsRequest.ScramCredentialUpsertion upsertion)
    {
        if (Check(image, upsertion.Name, upsertion.Mechanism) is { IsFailure: true } error)
        {
            return (error, null);
        }

        if (upsertion.Iterations is < MinIterations or > MaxIterations)
        {
            return (new(ErrorCode.UnacceptableCredential, $"The number of iterations must be from {MinIterations} to {MaxIterations}."), null);
        }

        if (upsertion.SaltedPassword.IsEmpty)
        {
            return (new(ErrorCode.UnacceptableCredential, "The salted password is empty."), null);
        }

        var hash = upsertion.Mechanism == Sha256 ? HashAlgorithmName.SHA256 : HashAlgorithmName.SHA512;
        return (ApiError.None, new UserScramCredentialRecord
        {
            Name = upsertion.Name,
            Mechanism = upsertion.Mechanism,
            Iterations = upsertion.Iterations,
            Salt = upsertion.Salt.ToArray(),
            StoredKey = CryptographicOperations.HashData(hash, CryptographicOperations.HmacData(hash, upsertion.SaltedPassword.Span, "Client Key"u8)),
            ServerKey = CryptographicOperations.HmacData(hash, upsertion.SaltedPassword.Span, "Server Key"u8),
        });
    }

    private static ApiError Check(MetadataImage image, string user, sbyte mechanism) =>
        !image.Features.MetadataVersion.SupportsScram ? new(ErrorCode.UnsupportedVersion, "SCRAM needs metadata.version 3.5-IV2 or later.")
        : user.Length == 0 ? new(ErrorCode.UnacceptableCredential, "The user name is empty.")
        : RecordText.IsTooLong(user) ? new(ErrorCode.UnacceptableCredential, RecordText.TooLong)
        : mechanism is not (Sha256 or Sha512) ? new(ErrorCode.UnsupportedSaslMechanism, "The mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512.")
        : ApiError.None;
}
