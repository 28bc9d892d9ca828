using System.Security.Cryptography;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Apps.Standalone;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Model.Secrets;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Imports;

/// <summary>Does all of an import that leaves the old services running, so that most failures cause no outage.</summary>
internal sealed class ImportPreparer(StoreSecretOperation storeSecret, StackDeployer stacks, DataKeyCipher cipher)
{
    public async Task PrepareAsync(NodeOperationAttempt attempt, PlannedImport plan, CancellationToken ct)
    {
        foreach (var copies in plan.Secrets.GroupBy(secret => secret.Name))
            await CopySecretAsync(attempt, [.. copies], ct);
        foreach (var (name, content) in plan.Configs)
            await StoreAsync(attempt, SecretKind.Config, name, content, ct);

        await attempt.UpdateAsync(
            change =>
            {
                foreach (
                    var network in plan.Networks.Where(network => change.Tx.State.FindNetwork(network.Name) is null)
                )
                    NetworkChanges.Create(change, network);
                foreach (var (node, labels) in plan.Labels)
                    UpdateNodeSettingsOperation.Apply(
                        change.Tx,
                        node,
                        new NodeUpdateRequest(LabelAdd: labels),
                        NodeEtagPrecondition.None,
                        change.Actor,
                        change.Now
                    );
            },
            ct
        );

        foreach (var stack in plan.Summary.Stacks)
            await stacks.CheckAsync(
                stack.Name,
                new DeployInput(new DeployRequest(stack.Bundle), new DeployCause.Import()),
                attempt.Caller,
                ct
            );
    }

    // An image without 'cat' cannot show its secrets, but another service may have the same one.
    private async Task CopySecretAsync(NodeOperationAttempt attempt, List<ImportedSecret> copies, CancellationToken ct)
    {
        var name = copies[0].Name;
        NodeOperationException? failure = null;
        foreach (var copy in copies)
        {
            byte[] value;
            try
            {
                value = await attempt.SendAsync(
                    copy.Node,
                    new NodeCommand.ReadContainerFile(copy.Container, copy.Path),
                    ct
                );
            }
            catch (NodeOperationException ex) when (!ex.IsTransient)
            {
                failure = ex;
                continue;
            }

            await StoreAsync(attempt, SecretKind.Secret, name, value, ct);
            return;
        }

        if (attempt.State.FindSecret(SecretKind.Secret, name) is null)
            throw new NodeOperationException(
                $"Cannot read secret {name}. {failure?.Message} Create it with 'gantry secret create {name} FILE', and import again."
            );
    }

    private async Task StoreAsync(
        NodeOperationAttempt attempt,
        SecretKind kind,
        string name,
        byte[] value,
        CancellationToken ct
    )
    {
        var noun = SecretKindNames.Format(kind);
        if (attempt.State.FindSecret(kind, name) is not { } existing)
        {
            await storeSecret.RunAsync(
                kind,
                name,
                new PutSecretRequest(value),
                new SecretEtagPrecondition(Seen: null, MustBeNew: true),
                new RequestContext(attempt.Caller),
                ct
            );
            await attempt.LogAsync($"Copied {noun} {name}.", ct);
        }
        else if (!CryptographicOperations.FixedTimeEquals(cipher.Open(existing.Sealed), value))
        {
            throw new NodeOperationException(
                $"Gantry already has a {noun} {name} with another value. Remove it with 'gantry {noun} rm {name}', and import again."
            );
        }
    }
}
