using Gantry.Model.Nodes;

namespace Gantry.Manager.NodeCalls;

/// <summary>What features may ask about the sessions with workers, which they cannot reference.</summary>
internal interface IWorkerContacts
{
    /// <summary>Finds a node that is in contact, but has not stored this address of a manager yet.</summary>
    Node? FindUnawareNode(string manager);
}
