using System.Text;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Secrets;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>The route for the key of a stack's SOPS files. No route returns its private half.</summary>
internal sealed class StackKeyRoutes(StateStore store, DataKeyCipher cipher, TimeProvider time) : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapMutation(
            StackApi.CreateKey,
            new RouteMetadata(
                AccessLevel.Write,
                "Returns the public age key for the SOPS files of a stack. The first request creates the key; the stack need not exist."
            ),
            CreateAsync
        );

    private async Task<StackKeyItem> CreateAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("A key");
        var stack = request.Http.GetRouteText("name");
        if (StackAdmissionChecks.ValidateName(stack) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        var (recipient, identity) = AgeKeyGenerator.Create();
        return await store.UpdateAsync(
            tx =>
            {
                if (tx.State.FindByName<StackKey>(stack) is { } existing)
                    return new StackKeyItem(stack, existing.Recipient);
                tx.Put(new StackKey(stack, recipient, cipher.Seal(Encoding.ASCII.GetBytes(identity))));
                var message = $"{request.Actor} created the age key of stack {stack}.";
                tx.AddEvent(
                    request.Actor.CreateEvent(time.GetUtcNow(), EventType.StackKeyCreated, message) with
                    {
                        Stack = stack,
                    }
                );

                // Nothing could decrypt what is encrypted for the key of a dry run.
                return new StackKeyItem(stack, request.IsDryRun ? "" : recipient);
            },
            request.IsDryRun,
            request.Aborted
        );
    }
}
