using System.Text;
using Gantry.Host.Files;
using Gantry.Model.Nodes;

namespace Gantry.Worker.Networking.Mesh;

/// <summary>
/// This node's WireGuard key: made at the first start, kept in its data folder, and never sent anywhere.
/// </summary>
/// <param name="Private">The private key, in Base64.</param>
/// <param name="Identity">The public part, which is shared with peers.</param>
internal sealed record WireGuardKey(string Private, WireGuardIdentity Identity)
{
    public const string Executable = "wg";

    private const string FileName = "mesh.key";

    /// <param name="port">UDP port on which the node receives.</param>
    /// <returns>Null if the wg command is not installed.</returns>
    /// <exception cref="NetworkingException">The command rejects the file: it is damaged.</exception>
    public static async Task<WireGuardKey?> LoadAsync(string folder, int port, CancellationToken ct)
    {
        var path = Path.Combine(folder, FileName);
        if (!File.Exists(path))
        {
            if (await SystemTool.TryRunAsync(Executable, ["genkey"], "", ct) is not { IsOk: true } created)
                return null;
            DurableFile.Write(path, Encoding.ASCII.GetBytes(created.Output));
        }

        var secret = (await File.ReadAllTextAsync(path, ct)).Trim();
        return await SystemTool.TryRunAsync(Executable, ["pubkey"], secret, ct) switch
        {
            null => null,
            { IsOk: true, Output: var known } => new WireGuardKey(secret, new WireGuardIdentity(known.Trim(), port)),
            { Errors: var reason } => throw new NetworkingException(
                $"{path} is not a valid WireGuard key: {reason.Trim()}. Delete the file. The worker then creates a new key, and the other nodes are updated automatically."
            ),
        };
    }
}
