using System.Text;
using Gantry.Model.Provisioning;

namespace Gantry.Worker.Provisioning;

/// <summary>The exports of this node, and the configuration that follows from them. Pure.</summary>
/// <param name="Address">The node's own address in the mesh.</param>
internal sealed record NfsServerState(string Address, IReadOnlyList<NfsExport> Exports)
{
    public const string FirewallTable = "gantry-nfs";

    public NfsExport? Find(string name) => Exports.FirstOrDefault(export => export.Name == name);

    /// <summary>Returns the configuration of nfs-ganesha.</summary>
    /// <param name="clients">The mesh addresses of all nodes.</param>
    /// <param name="recoveryFolder">Where the server records its clients, so that they get their locks back after a restart.</param>
    /// <remarks>
    /// Containers choose the owners of their files, so root is not squashed. Only root on a node has a privileged port.
    /// </remarks>
    public string FormatConfig(IReadOnlyList<string> clients, string recoveryFolder)
    {
        var config = new StringBuilder(
            $$"""
            NFS_CORE_PARAM { NFS_Port = {{ProvisionedResource.NfsPort}}; Protocols = 4; Enable_UDP = false; Enable_NLM = false; Enable_RQUOTA = false; }
            NFSv4 { RecoveryRoot = "{{recoveryFolder}}"; Only_Numeric_Owners = true; UseGetpwnam = true; DomainName = localdomain; }
            NFS_KRB5 { Active_krb5 = false; }

            """
        );
        foreach (var export in Exports)
            config.Append(
                $$"""
                EXPORT {
                  Export_Id = {{export.Id}}; Path = "{{export.Folder}}"; Pseudo = "/{{export.Name}}"; FSAL { Name = VFS; }
                  Protocols = 4; SecType = sys; Squash = No_Root_Squash; PrivilegedPort = true; Access_Type = None;
                  CLIENT { Clients = {{string.Join(", ", clients)}}; Protocols = 4; Access_Type = RW; }
                }

                """
            );
        return config.ToString();
    }

    /// <summary>Returns an nftables script that closes the port for all others. nfs-ganesha listens on every address.</summary>
    /// <inheritdoc cref="FormatConfig" path="/param[@name='clients']"/>
    public static string FormatFirewallRules(IReadOnlyList<string> clients) =>
        $$"""
            {{FormatFirewallRemoval()}}
            table inet {{FirewallTable}} {
              chain input {
                type filter hook input priority -10; policy accept;
                tcp dport {{ProvisionedResource.NfsPort}} ip saddr { {{string.Join(", ", clients)}} } accept
                tcp dport {{ProvisionedResource.NfsPort}} reject with tcp reset
              }
            }

            """;

    /// <summary>Returns an nftables script that also succeeds if the table does not exist.</summary>
    public static string FormatFirewallRemoval() => $"table inet {FirewallTable}\ndelete table inet {FirewallTable}\n";
}

/// <summary>One exported folder.</summary>
/// <param name="Folder">Absolute.</param>
/// <param name="Id">Part of every file handle, so it must not change while clients have the export mounted.</param>
internal sealed record NfsExport(string Name, string Folder, int Id);
