using Gantry.Model.Ids;
using Gantry.Model.Tasks;

namespace Gantry.Manager.State.Tables;

/// <summary>
/// Sorts services for lists: by stack, then by name, both bytewise. The id distinguishes a service from an earlier one
/// of the same name.
/// </summary>
internal readonly record struct ServiceSortKey(string Stack, string Service, ServiceId Id) : IComparable<ServiceSortKey>
{
    public static ServiceSortKey FromTask(ServiceTask task) => new(task.Stack, task.Service, task.ServiceId);

    public int CompareTo(ServiceSortKey other)
    {
        var order = string.CompareOrdinal(Stack, other.Stack);
        if (order == 0)
            order = string.CompareOrdinal(Service, other.Service);
        return order != 0 ? order : Id.Value.CompareTo(other.Id.Value);
    }
}
