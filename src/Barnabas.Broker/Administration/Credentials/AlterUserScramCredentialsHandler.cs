using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Security;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Credentials;

/// <summary>AlterUserScramCredentials (KIP-554): sets and deletes the passwords of users. Thread-safe.</summary>
internal sealed class AlterUserScramCredentialsHandler(IClusterController active)
    : ControllerChangeHandler<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(active)
{
    private protected override AlterUserScramCredentialsResponse? Authorize(RequestContext context, AlterUserScramCredentialsRequest request) =>
        context.May(Right.AlterCluster) ? null : Refuse(request, Refusals.OfCluster);

    protected override ControllerResult<AlterUserScramCredentialsResponse> Decide(RequestContext context, AlterUserScramCredentialsRequest request, Controller controller, long nowMs) =>
        ScramControl.Alter(controller.Image, request);

    /// <summary>Clients choose a new salt for every password, so the salt tells whether a credential is the new one.</summary>
    protected override bool IsApplied(MetadataImage image, AlterUserScramCredentialsRequest request, AlterUserScramCredentialsResponse response)
    {
        var credentials = image.Scram.Credentials;
        var refused = response.Results.Where(static result => result.ErrorCode != ErrorCode.None).Select(static result => result.User).ToHashSet();
        return request.Deletions.TrueForAll(asked => refused.Contains(asked.Name) || !credentials.ContainsKey((asked.Name, asked.Mechanism)))
            && request.Upsertions.TrueForAll(asked =>
                refused.Contains(asked.Name) || (credentials.TryGetValue((asked.Name, asked.Mechanism), out var stored) && stored.Salt.Span.SequenceEqual(asked.Salt.Span)));
    }

    protected override AlterUserScramCredentialsResponse Refuse(AlterUserScramCredentialsRequest request, ApiError error)
    {
        var response = new AlterUserScramCredentialsResponse();
        foreach (string user in request.Deletions.Select(static asked => asked.Name).Union(request.Upsertions.Select(static asked => asked.Name)))
        {
            response.Results.Add(new() { User = user, ErrorCode = error.Code, ErrorMessage = error.Message });
        }

        return response;
    }
}
