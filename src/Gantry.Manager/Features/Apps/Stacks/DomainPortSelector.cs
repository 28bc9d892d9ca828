using Gantry.Compose.Editing;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Chooses the port in the container for a new domain that names none. Pure.</summary>
internal static class DomainPortSelector
{
    /// <returns>0 if the default of the compose file is right; null if only the user can tell.</returns>
    public static int? Find(Service service)
    {
        var declared = ComposeFileEditor.ListPorts(service.FileSpec);
        var routed = service.FileSpec.Ingress.Where(route => route.NeedsTasks()).Select(route => route.Port).Distinct();
        if (routed.ToList() is [var only])
            return declared.SequenceEqual([only]) ? 0 : only;
        return declared.Count == 1 ? 0 : null;
    }

    public static string DescribeUnknown(Service service) =>
        $"Gantry cannot tell on which port {service.FullName} answers. Enter its port in the container.";
}
